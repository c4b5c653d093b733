package io.flotilla.fleet.load;

import static io.flotilla.engine.runtime.InternalLimits.PRODUCTION;
import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.HOSTS;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.LogPosition;
import io.flotilla.NodeHost;
import io.flotilla.Routing;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.engine.runtime.InternalLimits.Deferral;
import io.flotilla.fleet.Fleet;
import io.flotilla.fleet.RecordingSubscriber;
import io.flotilla.sim.Setting;
import io.flotilla.sim.Shape;
import io.flotilla.sim.Stage;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Hosts whose steady replicas defer their inputs, compared with hosts whose replicas take each in a step. */
@Tag("long")
@Tag("virtual")
class SteadyReplicasTest {
    private static final Deferral NEVER = new Deferral(Integer.MAX_VALUE, true);
    private static final Deferral WITHOUT_THE_SWEEP = new Deferral(0, false);

    private static Fleet fleet(int groups, boolean applyWithStep, Deferral deferral) {
        EngineConfig engine = EngineConfig.DEFAULT.withWorkers(1, 1).withApplyWithStep(applyWithStep);
        return Fleet.manyGroups(groups, engine, PRODUCTION.withDeferral(deferral));
    }

    private static void keepWriting(Fleet fleet, long ms) {
        fleet.ids().forEach(group -> fleet.keepWriting(fleet.leaderHost(group), group));
        fleet.stage.runFor(ms);
    }

    private static long count(Fleet fleet, String host) {
        return ((Number) requireNonNull(fleet.stage.host(host).staleRead(1, "count"))).longValue();
    }

    @ParameterizedTest
    @CsvSource({"true, 1", "false, 1", "false, 40"})
    void noWriteOrReadWaitsForTheSweep(boolean applyWithStep, long delayMs) {
        Fleet deferring = fleet(1, applyWithStep, WITHOUT_THE_SWEEP);
        List<Long> deferred = latenciesMs(deferring, delayMs);
        List<Long> usual = latenciesMs(fleet(1, applyWithStep, NEVER), delayMs);

        assertThat(deferring.counter("deferred_appends")).isGreaterThan(20);
        for (int i = 0; i < usual.size(); i++) {
            assertThat(deferred.get(i)).as("call %d", i).isLessThanOrEqualTo(usual.get(i) + 5);
        }
    }

    /** Three writes through each host in turn, and then a read on the next host, which must see them. */
    private static List<Long> latenciesMs(Fleet fleet, long delayMs) {
        fleet.stage.setDelays(delayMs);
        List<Long> latencies = new ArrayList<>();
        for (int round = 0; round < 12; round++) {
            NodeHost writer = fleet.stage.host(HOSTS.get(round % 3));
            NodeHost reader = fleet.stage.host(HOSTS.get(round / 4));
            for (int i = 0; i < 3; i++) {
                timed(fleet, () -> writer.propose(1, COMMAND, TIMEOUT, Routing.FORWARD), latencies);
            }
            Object count = timed(fleet, () -> reader.read(1, "count", TIMEOUT), latencies);
            assertThat(count).isEqualTo(3L * (round + 1));
        }
        return latencies;
    }

    private static <T> T timed(Fleet fleet, Supplier<CompletableFuture<T>> call, List<Long> latencies) {
        long startMs = fleet.stage.nowMs();
        T result = fleet.await(call.get());
        latencies.add(fleet.stage.nowMs() - startMs);
        return result;
    }

    /** Each write takes 600 ms, so the leaders send echoes. A reported loss would start heartbeats. */
    @Test
    void noEchoReportsALoss() {
        assertThat(messagesOnSlowLinks(WITHOUT_THE_SWEEP)).isLessThanOrEqualTo(messagesOnSlowLinks(NEVER) * 51 / 50);
    }

    private static long messagesOnSlowLinks(Deferral deferral) {
        Fleet fleet = fleet(12, false, deferral);
        fleet.stage.setDelays(300);
        keepWriting(fleet, 3_000);
        long before = fleet.counter("messages_sent");
        fleet.stage.runFor(12_000);
        assertThat(fleet.counter("deferred_appends") > 0).isEqualTo(deferral.aboveAwake() == 0);
        assertThat(fleet.failures).isEmpty();
        return fleet.counter("messages_sent") - before;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void busyGroupDefersMostInputsAndItsFollowersStayWithinHalfAnElectionTimeout(boolean applyWithStep) {
        Fleet fleet = fleet(1, applyWithStep, Deferral.ALWAYS);
        fleet.stage.setDelays(10);
        keepWriting(fleet, 1_000);
        for (int i = 0; i < 10; i++) {
            long committed = fleet.writes();
            fleet.stage.runFor(500);
            for (String host : HOSTS) {
                assertThat(count(fleet, host)).as(host).isGreaterThanOrEqualTo(committed);
                assertThat(fleet.stage.host(host).health().ready()).isTrue();
            }
        }

        assertThat(fleet.counter("deferred_appends")).isGreaterThan(fleet.writes());
        assertThat(fleet.counter("deferred_inputs")).isGreaterThan(fleet.writes() * 4);
    }

    private static Fleet ledByFirstHost(Deferral deferral) {
        Fleet fleet = fleet(1, false, deferral);
        fleet.await(fleet.host(1).transferLeadership(1, 1, TIMEOUT));
        fleet.stage.runFor(1_500);
        return fleet;
    }

    @Test
    void followerThatFallsBehindOnAThinLinkIsNotReady() {
        Fleet fleet = ledByFirstHost(Deferral.ALWAYS);
        fleet.stage.world().network().setBandwidth(3, 1_000);
        Random random = new Random(1);
        for (int i = 0; i < 4_000; i++) {
            byte[] command = new byte[2_000];
            random.nextBytes(command);
            var unused = fleet.host(1).propose(1, command, TIMEOUT, Routing.FORWARD);
            fleet.stage.runFor(10);
        }

        assertThat(count(fleet, "h1") - count(fleet, "h3")).isGreaterThan(1_000);
        assertThat(fleet.host(3).health().ready()).isFalse();
    }

    /** All groups but the first are busy. They are so many that they send no heartbeats, which would cause replays. */
    private static Fleet busyFleet() {
        EngineConfig engine = EngineConfig.DEFAULT.withWorkers(1, 4);
        Shape shape = Shape.plain().with(Setting.UPDATE_US, 1).with(Setting.CPU_US, 0);
        Fleet fleet = Fleet.on(new Stage(shape, 7, engine, PRODUCTION.withDeferral(Deferral.ALWAYS)), 80);
        for (long replica = 1; replica <= 3; replica++) {
            NodeHost host = fleet.stage.start("h" + replica);
            for (long group = 1; group <= 80; group++) {
                host.startReplica(
                        GroupConfig.founding(group, replica, Fleet.MEMBERS).withElectionTimeoutMs(500),
                        fleet.disk("h" + replica, group).factory());
            }
        }
        fleet.awaitReady();
        fleet.ids().forEach(group -> fleet.await(fleet.host(1).transferLeadership(group, 1, TIMEOUT)));
        fleet.stage.runFor(1_500);
        fleet.stage.setDelays(15);
        fleet.ids().skip(1).forEach(group -> fleet.keepWriting(fleet.host(1), group));
        fleet.stage.runFor(300);
        return fleet;
    }

    @Test
    void newSubscriberDoesNotWaitForTheSweep() {
        Fleet fleet = busyFleet();
        for (long group = 10; group < 15; group++) {
            long index = fleet.host(1).info(group).commitIndex();
            var subscriber =
                    new RecordingSubscriber<>(fleet.host(3).reads().subscribe(group, LogPosition.ofIndex(index)), 1);

            fleet.stage.runFor(35);

            assertThat(subscriber.items).hasSize(1);
        }
    }

    @Test
    void readOnTheSlowerFollowerDoesNotWaitForItsDeferredAcknowledgement() {
        assertThat(readBetweenTwoWritesMs(Deferral.ALWAYS)).isLessThanOrEqualTo(readBetweenTwoWritesMs(NEVER) + 5);
    }

    private static long readBetweenTwoWritesMs(Deferral deferral) {
        Fleet fleet = ledByFirstHost(deferral);
        fleet.stage.setDelays(40);
        fleet.stage.setDelay("h1", "h3", 50);
        fleet.stage.setDelay("h3", "h1", 50);
        for (int i = 0; i < 5; i++) {
            fleet.write(1);
        }
        fleet.stage.runFor(300);
        var first = fleet.host(1).propose(1, COMMAND, TIMEOUT, Routing.FORWARD);
        fleet.stage.runFor(45);
        long startMs = fleet.stage.nowMs();
        var read = fleet.host(3).read(1, "count", TIMEOUT);
        fleet.stage.runFor(33);
        var second = fleet.host(1).propose(1, COMMAND, TIMEOUT, Routing.FORWARD);
        fleet.await(read);
        long readMs = fleet.stage.nowMs() - startMs;
        fleet.await(CompletableFuture.allOf(first, second));
        return readMs;
    }

    /** The state machine is busy for 75 % of the time, so a sweep of ten entries would look like a lag. */
    @Test
    void slowStateMachineThatKeepsUpShowsNoLag() {
        Fleet fleet = busyFleet();
        HOSTS.forEach(host -> slowDown(fleet, host));
        for (int i = 0; i < 500; i++) {
            var unused = fleet.host(1).propose(1, COMMAND, TIMEOUT, Routing.FORWARD);
            fleet.stage.runFor(20);

            assertThat(fleet.host(2).info(1).status()).isEqualTo("ok");
            assertThat(fleet.host(3).info(1).status()).isEqualTo("ok");
        }
    }

    private static void slowDown(Fleet fleet, String host) {
        fleet.disk(host, 1).duringNextUpdate(() -> {
            slowDown(fleet, host);
            fleet.stage.block(host, 15);
        });
    }

    @Test
    void fewAwakeReplicasDeferNothing() {
        Fleet fleet = fleet(12, false, Deferral.PRODUCTION);
        fleet.stage.setDelays(10);

        keepWriting(fleet, 1_000);

        assertThat(fleet.writes()).isPositive();
        assertThat(fleet.counter("deferred_inputs")).isZero();
    }

    @Test
    void thresholdCountsTheReplicasOfAllStepWorkers() {
        EngineConfig engine = EngineConfig.DEFAULT.withWorkers(4, 1);
        Fleet fleet = Fleet.manyGroups(40, engine, PRODUCTION.withDeferral(new Deferral(24, true)));
        fleet.stage.setDelays(10);

        keepWriting(fleet, 1_000);

        assertThat(fleet.counter("deferred_appends")).isGreaterThan(fleet.writes());
    }

    @Test
    void newLeaderHasEveryWriteThatItsHostHadDeferred() {
        Fleet fleet = fleet(1, false, WITHOUT_THE_SWEEP);
        fleet.stage.setDelays(10);
        keepWriting(fleet, 1_000);
        String leader = fleet.stage.host("h1").leader(1).hostId();
        long acknowledged = fleet.writes();
        assertThat(fleet.counter("deferred_appends")).isPositive();

        fleet.stage.crash(leader);

        NodeHost survivor = fleet.stage.host(leader.equals("h1") ? "h2" : "h1");
        fleet.poll(() -> !List.of("", leader).contains(survivor.leader(1).hostId()), 10_000);
        assertThat((Long) fleet.await(survivor.read(1, "count", TIMEOUT))).isBetween(acknowledged, acknowledged + 1);
    }

    @Test
    void groupsFallAsleepAfterTheirLastDeferredInput() {
        Fleet fleet = fleet(6, false, Deferral.ALWAYS);
        fleet.stage.setDelays(10);
        for (int i = 0; i < 5; i++) {
            fleet.assertAllAcceptWrites();
        }
        assertThat(fleet.counter("deferred_appends")).isPositive();

        fleet.poll(() -> fleet.counter("replicas_asleep") == 18, 15_000);

        assertThat(HOSTS).allSatisfy(host -> assertThat(count(fleet, host)).isEqualTo(5));
    }
}
