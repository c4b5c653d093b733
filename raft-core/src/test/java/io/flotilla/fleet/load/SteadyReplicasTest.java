package io.flotilla.fleet.load;

import static io.flotilla.engine.runtime.InternalLimits.PRODUCTION;
import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.HOSTS;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.NodeHost;
import io.flotilla.config.EngineConfig;
import io.flotilla.engine.runtime.InternalLimits.Deferral;
import io.flotilla.fleet.Fleet;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Hosts whose steady replicas defer their inputs, compared with hosts whose replicas take each in a step. */
@Tag("slow")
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
        return ((Number) fleet.stage.host(host).staleRead(1, "count")).longValue();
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
                timed(fleet, () -> writer.propose(1, COMMAND, TIMEOUT), latencies);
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
