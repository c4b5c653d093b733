package io.flotilla.shards;

import static io.flotilla.shards.BlockingCalls.FOREVER;
import static io.flotilla.shards.Providers.charge;
import static io.flotilla.shards.Providers.mail;
import static io.flotilla.shards.ShardStage.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.entities.EntityClient;
import io.flotilla.shards.Providers.Job;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Planned changes of leader while event handlers run, on simulated hosts. */
@Tag("slow")
class EventHandOverTest extends ShardFaults {
    enum Change {
        DRAIN,
        TRANSFER,
        STOP
    }

    private final Providers providers = new Providers(cluster, 64);

    @AfterEach
    void close() {
        providers.close();
    }

    @ParameterizedTest
    @EnumSource
    void changeWaitsForTheRunningCallAndStartsNoOther(Change change) {
        EntityClient<Job> jobs = start(1);
        String old = leader();
        cluster.await(jobs.call("a", new Job.Emit(List.of(1, 2), List.of(8_000L, 0L))));
        cluster.stage.runFor(100);
        CompletableFuture<?> changed = begin(change, TIMEOUT);
        cluster.stage.runFor(1_000);

        long sentMs = cluster.stage.nowMs();
        cluster.await(jobs.call("b", charge(3, 0)));
        assertThat(cluster.stage.nowMs() - sentMs).as("commands go on").isLessThan(100);
        cluster.stage.runFor(6_000);
        assertThat(leader()).isEqualTo(old);

        cluster.await(changed);
        cluster.stage.runFor(1_000);
        assertThat(providers.doubled).isEmpty();
        assertThat(providers.calls).filteredOn(call -> call.host().equals(old)).hasSize(1);
        assertThat(cluster.await(jobs.query("a", new Job.Get()))).containsExactly(1, 2);
        assertThat(cluster.await(jobs.query("b", new Job.Get()))).containsExactly(3);
    }

    @ParameterizedTest
    @CsvSource({"DRAIN,8,4000", "TRANSFER,8,4000", "DRAIN,120,20000", "TRANSFER,120,20000", "STOP,120,10000"})
    void changeGoesAheadAtItsLimit(Change change, int timeoutSeconds, long limitMs) {
        cluster.await(start(1).call("a", mail(FOREVER)));
        cluster.stage.runFor(100);
        String old = leader();
        long startMs = cluster.stage.nowMs();
        cluster.await(begin(change, Duration.ofSeconds(timeoutSeconds)));

        assertThat(cluster.stage.nowMs() - startMs).isBetween(limitMs - 200, limitMs + 500);
        assertThat(leader()).isNotEqualTo(old);
    }

    @ParameterizedTest
    @EnumSource
    void otherTypesPauseOnlyForTheLastMoment(Change change) {
        EntityClient<Job> jobs = start(4);
        String old = leader();
        IntStream.range(0, 12).forEach(i -> cluster.await(jobs.call("mail" + i, mail(FOREVER))));
        cluster.stage.runFor(100);

        CompletableFuture<?> changed = begin(change, TIMEOUT);
        Map<Integer, Long> sentMs = new TreeMap<>();
        for (int number = 1; !changed.isDone(); number++) {
            cluster.await(jobs.call("c" + number, charge(number, 300)));
            sentMs.put(number, cluster.stage.nowMs());
            cluster.stage.runFor(100);
        }
        cluster.stage.runFor(3_000);

        assertThat(leader()).isNotEqualTo(old);
        assertThat(sentMs)
                .hasSizeGreaterThan(50)
                .allSatisfy((number, ms) ->
                        assertThat(providers.chargedMs.get(number)).isLessThan(ms + 2_000));
        assertThat(providers.doubled).isEmpty();
    }

    @Test
    void laterRoundOfADrainKeepsTheLimitOfTheFirst() {
        cluster.await(start(1).call("a", charge(1, 8_000)));
        cluster.stage.runFor(100);
        CompletableFuture<?> whole = begin(Change.DRAIN, TIMEOUT);

        assertThat(cluster.await(host(leader()).drain(Duration.ofSeconds(2)))).containsExactly(FIRST);
        cluster.await(whole);
        cluster.stage.runFor(1_000);
        assertThat(providers.doubled).isEmpty();
    }

    @Test
    void handlersResumeAfterAnUndrain() {
        EntityClient<Job> jobs = start(1);
        String old = leader();
        cluster.await(jobs.call("a", charge(1, 15_000)));
        cluster.stage.runFor(100);
        var unused = begin(Change.DRAIN, TIMEOUT);
        cluster.await(jobs.call("b", charge(2, 0)));
        cluster.stage.runFor(2_000);
        assertThat(providers.chargedMs).containsOnlyKeys(1);

        host(old).undrain();
        cluster.stage.runFor(5_000);
        assertThat(providers.calls).extracting(Providers.Call::host).containsExactly(old, old);
    }

    @Test
    void drainWithoutASuccessorPausesNothing() {
        EntityClient<Job> jobs = start(1);
        String old = leader();
        hostsOf(FIRST).stream().filter(id -> !id.equals(old)).forEach(id -> cluster.await(host(id).drain(TIMEOUT)));
        assertThat(cluster.await(host(old).drain(TIMEOUT))).contains(FIRST);
        cluster.await(jobs.call("a", charge(1, 0)));
        cluster.stage.runFor(500);

        assertThat(providers.chargedMs).containsKey(1);
    }

    @Test
    void changeLeavesThePauseOfTheApplication() {
        EntityClient<Job> jobs = start(1);
        String old = leader();
        cluster.up().forEach(id -> cluster.await(cluster.service(id).pauseEvents()));
        cluster.await(jobs.call("a", charge(1, 0)));
        cluster.await(begin(Change.TRANSFER, TIMEOUT));
        cluster.await(host(old).transferLeadership(FIRST, old, TIMEOUT));
        cluster.stage.runFor(10_000);
        assertThat(providers.calls).isEmpty();

        cluster.up().forEach(id -> cluster.service(id).resumeEvents());
        cluster.stage.runFor(500);
        assertThat(providers.calls).hasSize(1);
    }

    @Test
    void transferPausesOnlyItsGroup() {
        EntityClient<Job> jobs = start(8);
        IntStream.range(0, 40).forEach(i -> cluster.await(jobs.call("mail" + i, mail(15_000))));
        String old = leader();
        var unused = begin(Change.TRANSFER, TIMEOUT);
        cluster.stage.runFor(100);
        IntStream.rangeClosed(1, 80).forEach(i -> cluster.await(jobs.call("c" + i, charge(i, 0))));
        cluster.stage.runFor(500);

        assertThat(providers.chargedMs).hasSizeBetween(60, 79);
        assertThat(providers.calls)
                .anyMatch(call -> call.number() > 0 && call.host().equals(old));
    }

    /** The wait for the call would take 20 s, and the host notices either fault sooner. */
    @ParameterizedTest
    @CsvSource({"log,log-reader", "apply-0,apply-1"})
    void leaderThatCannotServeEndsItsWait(String oneThread, String otherThread) {
        EntityClient<Job> jobs = start(1);
        String old = leader();
        String other = follower();
        cluster.await(jobs.call("a", mail(FOREVER)));
        cluster.stage.runFor(100);
        var unused = begin(Change.TRANSFER, TIMEOUT);
        cluster.stage.runFor(100);
        cluster.stage.hang(old, oneThread, otherThread);
        // Unlike a call of an entity, this entry is appended without an apply thread.
        var unusedEntry = host(other).groups().setLease(FIRST, Duration.ofMillis(100), TIMEOUT);

        assertThat(cluster.stage.runUntil(
                        () -> !List.of(old, "")
                                .contains(host(other).leader(FIRST).hostId()),
                        10_000))
                .isTrue();
        cluster.stage.hang(old);
    }

    /** The calls are longer than the balancer's timeout, and some always run. */
    @Test
    void balancerMovesBusyLeadersWithoutRepeatingACall() {
        EntityClient<Job> jobs = start(8);
        cluster.await(host("h2").drain(TIMEOUT));
        for (int second = 0; second < 40; second++) {
            for (int i = 1; i <= 16; i++) {
                cluster.await(jobs.call("c" + second + "-" + i, charge(16 * second + i, 6_000)));
            }
            if (second == 5) {
                host("h2").undrain();
            }
            cluster.stage.runFor(1_000);
        }

        assertThat(providers.calls).anyMatch(call -> call.host().equals("h2"));
        assertThat(providers.doubled).isEmpty();
    }

    @Test
    void balancerPausesNoGroupForALongCall() {
        EntityClient<Job> jobs = start(8);
        cluster.await(host("h2").drain(TIMEOUT));
        for (int i = 1; i <= 32; i++) {
            cluster.await(jobs.call("long" + i, charge(i, 600_000)));
        }
        cluster.stage.runFor(1_000);
        host("h2").undrain();

        for (int i = 100; i < 180; i++) {
            int before = providers.calls.size();
            cluster.await(jobs.call("quick" + i, charge(i, 1)));
            cluster.stage.runFor(200);
            assertThat(providers.calls).hasSizeGreaterThan(before);
        }
    }

    private EntityClient<Job> start(int groups) {
        cluster.adjust = builder -> builder.sinkTimeout(Duration.ofSeconds(20));
        return providers.start(groups);
    }

    /** A stop takes the steps of a server. */
    private CompletableFuture<?> begin(Change change, Duration timeout) {
        String old = leader();
        return switch (change) {
            case DRAIN -> host(old).drain(timeout);
            case TRANSFER -> host(follower()).transferLeadership(FIRST, follower(), timeout);
            case STOP -> {
                var unused = host(old).drain(Duration.ofSeconds(20));
                yield cluster.service(old)
                        .finishHandlers(Duration.ofSeconds(10))
                        .thenCompose(any -> host(old).drain(Duration.ofSeconds(2)));
            }
        };
    }

    private String leader() {
        return host(hostsOf(FIRST).get(0)).leader(FIRST).hostId();
    }

    private String follower() {
        return hostsOf(FIRST).stream()
                .filter(id -> !id.equals(leader()))
                .findFirst()
                .orElseThrow();
    }
}
