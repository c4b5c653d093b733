package io.flotilla.shards;

import static io.flotilla.shards.ShardStage.HOSTS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.entities.Command;
import io.flotilla.entities.Context;
import io.flotilla.entities.Entities;
import io.flotilla.entities.Entity;
import io.flotilla.entities.EntityClient;
import io.flotilla.entities.Kind;
import io.flotilla.entities.Message;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Keys with slow handlers under a steady load, and their neighbours. All times are simulated. */
@Tag("long")
@Tag("virtual")
class SlowKeyLoadTest extends ShardFaults {
    private static final List<String> REPLICAS = HOSTS.subList(1, 4);
    private static final long STALL_MS = 5_000;

    @Kind("job")
    final class Job extends Entity<Job.State> {
        record State(int count) {}

        record Count(long workMs) implements Command<Integer> {}

        record Stamp(long workMs) implements Command<Long> {}

        record Plan(int timers, long workMs) implements Command<Void> {}

        record Note(long workMs) implements Message {}

        int on(Count count, Context<State> job) {
            int before = job.state().count;
            work(count.workMs);
            return job.set(new State(before + 1)).count;
        }

        long on(Stamp stamp, Context<State> job) {
            work(stamp.workMs);
            return job.now().toEpochMilli();
        }

        void on(Plan plan, Context<State> job) {
            for (int i = 0; i < plan.timers; i++) {
                job.setTimer("t" + i, new Note(plan.workMs), Duration.ZERO);
            }
        }

        void on(Note note, Context<State> job) {
            work(note.workMs);
        }
    }

    record Row(long workMs, boolean isDistant) {
        long timeoutMs() {
            return Math.max(2_000, 10 * workMs);
        }

        long periodMs() {
            return workMs * 100 / (isDistant ? 40 : 60);
        }
    }

    private int runs;
    private EntityClient<Job> jobs;

    static Stream<Row> rows() {
        return Stream.of(25, 80, 400, 2_000).flatMap(ms -> Stream.of(new Row(ms, false), new Row(ms, true)));
    }

    @BeforeEach
    void start(@TempDir Path directory) {
        cluster = new ShardStage(1, 1, true);
        cluster.useRocksDb(directory);
        cluster.machines = Entities.of(new Job());
        cluster.bootstrap().stage.runFor(10_000);
        pin(Map.of(FIRST, REPLICAS)); // the clients share the links of h1
        jobs = newClient();
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    @ParameterizedTest
    @MethodSource("rows")
    void keyCatchesUpAfterAStall(Row row) {
        SteadyCalls calls = load(row, row.periodMs(), 5);
        SteadyCalls neighbour = neighbour();
        cluster.stage.runFor(5 * row.periodMs() + STALL_MS);

        assertNoFailureAfterTwoTimeouts(calls, row);
        assertServed(neighbour, 0);
    }

    @ParameterizedTest
    @MethodSource("rows")
    void keyCatchesUpAfterARestartOfItsLeader(Row row) {
        SteadyCalls calls = load(row, row.periodMs(), -1);
        cluster.stage.runFor(5 * row.periodMs());
        String leader = host("h2").leader(FIRST).hostId();
        cluster.crash(leader);
        cluster.stage.runFor(1_000);
        cluster.start(leader);

        assertNoFailureAfterTwoTimeouts(calls, row);
    }

    @ParameterizedTest
    @MethodSource("rows")
    void overloadedKeyAnswersMostOfItsCapacity(Row row) {
        SteadyCalls calls = load(row, row.workMs / 2, -1);
        SteadyCalls neighbour = neighbour();
        long fromMs = cluster.stage.nowMs() + 3 * row.timeoutMs();
        cluster.stage.runFor(6 * row.timeoutMs());

        double capacity = 3.0 * row.timeoutMs() / row.workMs;
        assertThat(calls.answersBetween(fromMs, cluster.stage.nowMs()) / capacity)
                .isGreaterThan(row.isDistant ? 0.45 : 0.7);
        assertServed(neighbour, 0);
    }

    @Test
    void clientsOfAnOverloadedKeyShareOneTurn() {
        for (int i = 0; i < 4; i++) {
            EntityClient<Job> own = newClient().withTimeout(Duration.ofSeconds(2));
            var unused = new SteadyCalls(cluster.scheduler, 100, any -> own.call("hot", new Job.Count(80)));
        }
        SteadyCalls neighbour = neighbour();
        cluster.stage.runFor(10_000);

        assertServed(neighbour, 0);
        assertThat(cluster.await(jobs.call("hot", new Job.Count(0)))).isGreaterThan(10_000 / 80 * 7 / 10);
    }

    @ParameterizedTest
    @CsvSource({"25, 33, 1", "15, 18, 1", "25, 33, 3", "25, 33, 10"})
    void busyKeyWithoutABacklogDelaysNoDistantClient(long workMs, long periodMs, int clients) {
        setDistant(true);
        List<EntityClient<Job>> own = Stream.generate(() -> newClient().withTimeout(Duration.ofSeconds(2)))
                .limit(clients)
                .toList();
        var calls = new SteadyCalls(
                cluster.scheduler, periodMs, i -> own.get(i % clients).call("hot", new Job.Count(workMs)));
        SteadyCalls neighbour = neighbour();
        cluster.stage.runFor(10_000);

        assertServed(calls, 0);
        assertServed(neighbour, 0);
    }

    @Test
    void clientsOfABusyKeyAreServedInOrder() {
        List<CompletableFuture<?>> clients = new ArrayList<>();
        for (EntityClient<Job> own : Stream.generate(this::newClient).limit(30).toList()) {
            CompletableFuture<?> last = CompletableFuture.completedFuture(0);
            for (int i = 0; i < 8; i++) {
                last = last.thenCompose(
                        any -> own.withTimeout(Duration.ofSeconds(2)).call("hot", new Job.Count(40)));
            }
            clients.add(last);
        }
        clients.forEach(cluster::await);

        assertThat(cluster.await(jobs.call("hot", new Job.Count(0)))).isEqualTo(30 * 8 + 1);
    }

    @Test
    void longPipelineIsNotProposedAgainInEachTurn() {
        EntityClient<Job> own = jobs.withTimeout(Duration.ofMinutes(1));
        long before = host("h2").info(FIRST).commitIndex();
        IntStream.range(0, 1_000)
                .mapToObj(i -> own.call("hot", new Job.Count(12)))
                .toList()
                .forEach(cluster::await);

        assertThat(runs).isEqualTo(1_000);
        assertThat(host("h2").info(FIRST).commitIndex() - before).isLessThan(5_000);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 8})
    void longCallsOfManyKeysDoNotFillTheirGroupsOrThreads(int groups) {
        cluster.await(cluster.on("h2").resize(groups, ShardStage.TIMEOUT));
        for (long group : ShardRun.shardGroupsOf(host("h2"))) {
            cluster.await(host("h2").transferLeadership(group, "h2", ShardStage.TIMEOUT));
        }
        EntityClient<Job> own = jobs.withTimeout(Duration.ofSeconds(2));
        long startMs = cluster.stage.nowMs();
        var calls = new SteadyCalls(cluster.scheduler, 50, i -> own.call("k" + i % 20, new Job.Count(200)));
        SteadyCalls neighbour = neighbour();
        cluster.stage.runFor(15_000);

        assertThat(calls.since(0)).hasSizeGreaterThan(280).allMatch(SteadyCalls.Ended::isAnswered);
        assertServed(neighbour, groups == 1 ? 0 : startMs + 2_000); // several groups fill their threads first
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void burstOnManyKeysRunsEachHandlerOnce(boolean hasIds) {
        EntityClient<Job> own = jobs.withTimeout(Duration.ofMinutes(1));
        IntStream.range(0, 200)
                .mapToObj(i ->
                        hasIds ? own.call("k" + i, "id", new Job.Count(100)) : own.call("k" + i, new Job.Count(100)))
                .toList()
                .forEach(cluster::await);

        assertThat(runs).isEqualTo(200);
    }

    @ParameterizedTest
    @CsvSource({"100, false", "400, false", "400, true"})
    void slowTimersTakeTurnsWithTheCommandsOfTheirKey(long workMs, boolean isDistant) {
        setDistant(isDistant);
        cluster.await(jobs.call("hot", new Job.Plan(100, workMs)));
        EntityClient<Job> own = jobs.withTimeout(Duration.ofSeconds(2));
        var calls = new SteadyCalls(cluster.scheduler, 100, any -> own.call("hot", new Job.Count(0)));
        cluster.stage.runFor(8_000);

        assertThat(calls.since(0)).hasSizeGreaterThan(60).allMatch(SteadyCalls.Ended::isAnswered);
        assertThat(runs * workMs).as("the timers go on too").isGreaterThan(3_000);
    }

    @Test
    void abandonedResultHoldsItsKeyBrieflyAndGoesToNoEqualCommand() {
        var abandoned = jobs.withTimeout(Duration.ofSeconds(1)).call("hot", new Job.Stamp(1_500));
        cluster.stage.runFor(1_800);
        assertThat(abandoned).isCompletedExceptionally();

        long calledMs = cluster.stage.nowMs();
        assertThat(cluster.await(jobs.call("hot", new Job.Stamp(1_500)))).isBetween(calledMs, calledMs + 50);
    }

    @Test
    void resultWithARequestIdStaysUntilAnotherCallOfItsKeyRuns() {
        EntityClient<Job> hasty = jobs.withTimeout(Duration.ofSeconds(1));
        var first = hasty.call("kept", "id", new Job.Count(1_500));
        var second = hasty.call("passed", "id", new Job.Count(1_500));
        cluster.stage.runFor(10_000);
        assertThat(List.of(first, second)).allMatch(CompletableFuture::isCompletedExceptionally);

        assertThat(cluster.await(newClient().call("kept", "id", new Job.Count(1_500))))
                .isOne();
        assertThat(runs).isEqualTo(2);
        cluster.await(jobs.call("passed", new Job.Stamp(0)));
        assertThat(cluster.await(jobs.call("passed", "id", new Job.Count(1_500))))
                .isOne();
        assertThat(runs).isEqualTo(3);
    }

    @Test
    void commandThatCannotFinishIsNotStarted() {
        EntityClient<Job> own = jobs.withTimeout(Duration.ofMillis(3_600));
        List<CompletableFuture<Integer>> calls = IntStream.range(0, 4)
                .mapToObj(i -> own.call("hot", new Job.Count(1_000)))
                .toList();

        assertThatThrownBy(() -> cluster.await(calls.get(3)))
                .cause()
                .hasMessageContaining("too short for its slow handler")
                .isInstanceOfSatisfying(
                        FlotillaException.DeadlineExceeded.class,
                        failure -> assertThat(failure.outcome()).isEqualTo(Outcome.NOT_APPLIED));
        assertThat(calls.subList(0, 3).stream().map(cluster::await)).containsExactly(1, 2, 3);
        assertThat(runs).isEqualTo(3);
    }

    @Test
    void singleSlowCallFailsNoQuickCommandBehindIt() {
        EntityClient<Job> own = jobs.withTimeout(Duration.ofMillis(5_200));
        List<CompletableFuture<Integer>> calls = LongStream.of(STALL_MS, 0, 0, 0)
                .mapToObj(ms -> own.call("hot", new Job.Count(ms)))
                .toList();

        assertThat(calls.stream().map(cluster::await)).containsExactly(1, 2, 3, 4);
    }

    @Test
    void backlogKeepsItsOrderAcrossTurns() {
        setDistant(true);
        List<CompletableFuture<Integer>> calls = new ArrayList<>();
        for (int i = 0; i < 150; i++) {
            calls.add(jobs.call("hot", new Job.Count(80)));
            cluster.stage.runFor(i % 60);
        }

        assertThat(calls.stream().map(cluster::await)).isSorted();
        assertThat(runs).isEqualTo(150);
    }

    private EntityClient<Job> newClient() {
        var client = EntityClient.of(Shards.of(cluster.client("web"), cluster.scheduler), Job.class);
        cluster.await(client.call("other", new Job.Count(0)));
        return client;
    }

    private void setDistant(boolean isDistant) {
        for (String id : REPLICAS) {
            cluster.stage.setDelay("h1", id, isDistant ? 40 : 0);
            cluster.stage.setDelay(id, "h1", isDistant ? 40 : 0);
        }
    }

    /** @param stalling the number of the call that stalls */
    private SteadyCalls load(Row row, long periodMs, int stalling) {
        setDistant(row.isDistant);
        EntityClient<Job> own = jobs.withTimeout(Duration.ofMillis(row.timeoutMs()));
        return new SteadyCalls(
                cluster.scheduler,
                periodMs,
                i -> own.call("hot", new Job.Count(i == stalling ? STALL_MS : row.workMs)));
    }

    private SteadyCalls neighbour() {
        return new SteadyCalls(cluster.scheduler, 130, i -> jobs.call("n" + i % 10, new Job.Count(0)));
    }

    private void assertNoFailureAfterTwoTimeouts(SteadyCalls calls, Row row) {
        long fromMs = cluster.stage.nowMs() + 2 * row.timeoutMs();
        cluster.stage.runFor(4 * row.timeoutMs());
        calls.stop();
        assertThat(cluster.stage.runUntil(calls::isIdle, 2 * row.timeoutMs())).isTrue();
        assertThat(calls.since(fromMs)).isNotEmpty().allMatch(SteadyCalls.Ended::isAnswered);
    }

    private static void assertServed(SteadyCalls neighbour, long fromMs) {
        assertThat(neighbour.since(fromMs))
                .hasSizeGreaterThan(50)
                .allMatch(call -> call.isAnswered() && call.endMs() - call.startMs() < 600);
    }

    private void work(long ms) {
        if (ms > 0) {
            runs++;
            cluster.work(ms);
        }
    }
}
