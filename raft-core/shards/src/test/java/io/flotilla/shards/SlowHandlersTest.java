package io.flotilla.shards;

import static io.flotilla.shards.ShardStage.HOSTS;
import static io.flotilla.shards.ShardStage.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.LeaderInfo;
import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.entities.Command;
import io.flotilla.entities.Context;
import io.flotilla.entities.Entities;
import io.flotilla.entities.Entity;
import io.flotilla.entities.EntityClient;
import io.flotilla.entities.Kind;
import io.flotilla.entities.Message;
import io.flotilla.entities.Query;
import io.flotilla.entities.Rows;
import io.flotilla.entities.View;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.MDC;

/** Slow, hung and careless handlers, on simulated hosts with RocksDB and one group. All times are simulated. */
@Tag("slow")
class SlowHandlersTest extends ShardFaults {
    private static final long TURN_MS = 250;
    private static final Rows<Job.State> PARTS = Rows.of("parts", Job.State.class);

    @Kind("job")
    final class Job extends Entity<Job.State> {
        record State(int count) {}

        record Count(long workMs) implements Command<Integer> {}

        record ReadLate(long workMs) implements Command<Integer> {}

        record Get(long workMs) implements Query<Integer> {}

        record Plan(int timers, long workMs) implements Command<Void> {}

        record Send(String to, long workMs) implements Command<Void> {}

        record Note(long workMs) implements Message {}

        int on(Count count, Context<State> job) {
            int before = job.state().count;
            work(job.id(), count.workMs);
            job.index("all");
            return job.set(new State(before + 1)).count;
        }

        int on(ReadLate read, Context<State> job) {
            work(job.id(), read.workMs);
            try {
                return job.list(PARTS, null, 1).size();
            } catch (IllegalStateException e) {
                runs.add("revoked");
                return job.set(new State(-1)).count;
            }
        }

        int on(Get get, View<State> job) {
            int count = job.state().count;
            work(job.id(), job.id().equals("bad") ? get.workMs : 0);
            return count;
        }

        void on(Plan plan, Context<State> job) {
            for (int i = 0; i < plan.timers; i++) {
                job.setTimer("t" + i, new Note(plan.workMs), Duration.ofMillis(100));
            }
        }

        void on(Send send, Context<State> job) {
            job.send(Job.class, send.to, new Note(send.workMs));
        }

        void on(Note note, Context<State> job) {
            on(new Count(note.workMs), job);
        }
    }

    /** The id of each slow run. */
    private final List<String> runs = new ArrayList<>();

    private Runnable inHandler = () -> {};
    private EntityClient<Job> jobs;

    @BeforeEach
    void start(@TempDir Path directory) {
        cluster = new ShardStage(1, 1, true);
        cluster.useRocksDb(directory);
        cluster.machines = Entities.of(new Job());
        cluster.bootstrap().stage.runFor(10_000);
        jobs = EntityClient.of(Shards.of(cluster.client("web"), cluster.scheduler), Job.class);
        cluster.await(jobs.call("other", new Job.Count(0)));
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void slowCommandRunsOnceAndOnlyItsKeyWaitsInOrder() {
        LeaderInfo leader = host("h1").leader(FIRST);
        CompletableFuture<Integer> pending = jobs.call("bad", new Job.Count(0));
        CompletableFuture<Integer> slow = jobs.call("bad", new Job.Count(5_000));
        CompletableFuture<Integer> behind = jobs.call("bad", new Job.Count(0));

        cluster.stage.runFor(TURN_MS);
        assertOthersAreServedFor(4_000);
        assertThat(behind).isNotDone();
        assertThat(List.of(cluster.await(pending), cluster.await(slow), cluster.await(behind)))
                .containsExactly(1, 2, 3);
        assertThat(runs).containsExactly("bad");
        assertThat(host("h1").leader(FIRST)).isEqualTo(leader);
    }

    @Test
    void streamOfCommandsKeepsItsOrderAroundSlowOnes() {
        cluster.stage.setDelays(20);
        SplittableRandom random = new SplittableRandom(1);
        List<CompletableFuture<Integer>> calls = new ArrayList<>();
        for (int i = 0; i < 1_500; i++) {
            calls.add(jobs.call("bad", new Job.Count(random.nextInt(100) == 0 ? 160 + random.nextInt(200) : 0)));
            cluster.stage.runFor(random.nextInt(12));
        }

        assertThat(calls.stream().map(cluster::await)).isSorted();
        assertThat(runs).hasSizeGreaterThan(5);
    }

    @Test
    void messageAndTimerThatOutlastTheirSnapshotApplyOnce() {
        cluster.await(jobs.call("other", new Job.Send("receiver", 25_000)));
        cluster.await(jobs.call("planner", new Job.Plan(1, 25_000)));
        cluster.stage.runFor(120_000);

        assertThat(cluster.await(jobs.query("receiver", new Job.Get(0)))).isOne();
        assertThat(cluster.await(jobs.query("planner", new Job.Get(0)))).isOne();
        assertThat(runs).containsExactlyInAnyOrder("receiver", "planner");
    }

    @Test
    void handlerMayCallAnotherService() {
        EntityClient<Job> foreign =
                EntityClient.of(InMemoryShards.of(Entities.of(new Job())).shards(), Job.class);
        List<CompletableFuture<Integer>> inner = new ArrayList<>();
        inHandler = () -> {
            inHandler = () -> {};
            inner.add(foreign.call("inner", new Job.Count(0)));
        };
        cluster.await(jobs.call("a", new Job.Count(0)));

        assertThat(inner.get(0)).isCompletedWithValue(1);
    }

    @Test
    void hungKeyFailsAtOnceIsReportedAndReturnsByItself() {
        CompletableFuture<Integer> hung = jobs.call("bad", new Job.Count(20_000));
        cluster.stage.runFor(TURN_MS);
        assertOthersAreServedFor(11_000);
        CompletableFuture<Integer> repeated = jobs.call("bad", new Job.Count(20_000));
        cluster.stage.runFor(100);

        for (CompletableFuture<Integer> call : List.of(hung, repeated)) {
            assertThat(call).isDone();
            assertThatThrownBy(call::join)
                    .hasCauseInstanceOf(FlotillaException.CallFailed.class)
                    .hasMessageContaining("\"job/bad\" has run for");
        }
        assertThat(cluster.problems(ProblemKind.HANDLER_HUNG)).isNotEmpty();
        assertThat(cluster.problems().toString())
                .containsPattern("\\b1\\D+256\\b")
                .doesNotContain("job/bad");
        assertThat(cluster.up().stream()
                        .flatMap(id -> new ShardServer(cluster.service(id), (_, _) -> {}).problems().stream()))
                .containsExactlyElementsOf(
                        cluster.problems().stream().map(Problem::text).toList());
        assertThat(runs).containsExactly("bad");

        cluster.stage.runFor(10_000);
        assertThat(cluster.problems()).isEmpty();
        assertThat(cluster.await(jobs.call("bad", new Job.Count(0)))).isOne();
    }

    @Test
    void runThatReadsAfterItsSnapshotIsRevokedIsDiscarded() {
        var unused = jobs.call("bad", new Job.ReadLate(11_000));
        cluster.stage.runFor(11_500);
        assertThat(runs).containsExactly("bad", "revoked");

        var repeated = jobs.call("bad", new Job.ReadLate(11_000));
        cluster.stage.runFor(500);
        assertThat(repeated).isNotDone();
        assertThat(runs).containsExactly("bad", "revoked", "bad");
        assertThat(cluster.await(jobs.query("bad", new Job.Get(0)))).isZero();
    }

    @Test
    void resultOfADeposedLeaderIsNotUsed() {
        CompletableFuture<Integer> slow = jobs.call("bad", "id", new Job.Count(3_000));
        cluster.stage.runFor(500);
        String first = host("h1").leader(FIRST).hostId();
        String next = HOSTS.stream().filter(id -> !id.equals(first)).findFirst().orElseThrow();
        cluster.await(host(first).transferLeadership(FIRST, next, TIMEOUT));

        assertThat(cluster.await(slow)).isOne();
        assertThat(runs).hasSize(2);
        assertThat(cluster.await(jobs.query("bad", new Job.Get(0)))).isOne();
    }

    @Test
    void replicaMovesAwayAndBackWhileItsHandlerHangs() {
        String leader = host("h1").leader(FIRST).hostId();
        var unused = jobs.withTimeout(Duration.ofSeconds(1)).call("bad", new Job.Count(3_600_000));
        cluster.stage.runFor(2_000);

        pin(Map.of(FIRST, HOSTS.stream().filter(id -> !id.equals(leader)).toList()));
        pin(Map.of(FIRST, HOSTS));

        cluster.await(host(leader).transferLeadership(FIRST, leader, TIMEOUT));
        assertOthersAreServedFor(1_000);
    }

    @Test
    void timersOfOtherKeysPassThoseOfASlowKey() {
        cluster.await(jobs.call("bad", new Job.Plan(300, 2_000)));
        cluster.stage.runFor(300);
        cluster.await(jobs.call("good", new Job.Plan(1, 0)));
        cluster.stage.runFor(500);
        assertThat(cluster.await(jobs.query("good", new Job.Get(0)))).isOne();

        cluster.stage.runFor(4_500);
        assertThat(cluster.await(jobs.query("bad", new Job.Get(0)))).isEqualTo(2);
        assertThat(runs).hasSize(3);
    }

    @Test
    void timerDoesNotQueueBehindManySlowKeys() {
        IntStream.range(0, 100)
                .mapToObj(i -> jobs.call("k" + i, new Job.Plan(1, 4_000)))
                .toList()
                .forEach(cluster::await);
        cluster.stage.runFor(300);
        cluster.await(jobs.call("good", new Job.Plan(1, 0)));
        cluster.stage.runFor(500);
        assertThat(cluster.await(jobs.query("good", new Job.Get(0)))).isOne();

        cluster.stage.runFor(15_000);
        assertThat(runs).hasSize(100).doesNotHaveDuplicates();
    }

    @Test
    void messagesToOtherKeysPassThoseToASlowKey() {
        cluster.await(jobs.call("other", new Job.Send("bad", 8_000)));
        for (int i = 1; i <= 20; i++) {
            cluster.await(jobs.call("other", new Job.Send("good", 0)));
            cluster.stage.runFor(310);
            assertThat(cluster.await(jobs.query("good", new Job.Get(0)))).isEqualTo(i);
        }

        cluster.stage.runFor(3_000);
        assertThat(cluster.await(jobs.query("bad", new Job.Get(0)))).isOne();
        assertThat(runs).containsExactly("bad");
    }

    @Test
    void hungQueryHoldsOneThreadAndFailsOnlyItsKeysQueries() {
        cluster.await(jobs.call("bad", new Job.Count(0)));
        var unused = jobs.search("all", Job.Get.class).run(new Job.Get(20_000));
        cluster.stage.runFor(TURN_MS + 150);
        List<CompletableFuture<Integer>> repeated = IntStream.range(0, 20)
                .mapToObj(i -> jobs.query("bad", new Job.Get(20_000)))
                .toList();

        assertOthersAreServedFor(11_000);
        assertThat(cluster.await(jobs.call("bad", new Job.Count(0)))).isEqualTo(2);
        assertThat(runs).containsExactly("bad");
        assertThat(repeated).allMatch(CompletableFuture::isCompletedExceptionally);
        assertThat(cluster.problems(ProblemKind.HANDLER_HUNG)).isNotEmpty();
        assertThat(cluster.problems().toString()).contains("query").doesNotContain("job/bad");
        assertThatThrownBy(() -> cluster.await(jobs.search("all", Job.Get.class).run(new Job.Get(0))))
                .hasMessageContaining("has run for");

        cluster.stage.runFor(10_000);
        assertThat(cluster.await(jobs.query("bad", new Job.Get(0)))).isEqualTo(2);
    }

    @Test
    void keysThatWereSlowWaitWhenThreadsRunShort() {
        cluster.await(jobs.call("again", new Job.Count(300)));
        for (int i = 0; i < 192; i++) {
            cluster.await(jobs.call("k" + i, new Job.Plan(1, 3_600_000)));
        }
        cluster.stage.runFor(15_000);
        assertThat(cluster.problems(ProblemKind.SLOW_CALLS).toString()).contains("192 of 256");
        runs.clear();

        CompletableFuture<Integer> again = jobs.call("again", new Job.Count(100));
        assertThat(cluster.await(jobs.call("new", new Job.Count(100)))).isOne();
        assertThat(again).isNotDone();
        assertThat(runs).containsExactly("new");
    }

    @Test
    void callOfAHandlerThroughAClientIsNotSent() {
        List<CompletableFuture<Integer>> inner = new ArrayList<>();
        inHandler = () -> inner.add(jobs.call("inner", new Job.Count(0)));
        cluster.await(jobs.call("a", new Job.Count(0)));
        inHandler = () -> {};

        assertThatThrownBy(inner.get(0)::join)
                .hasCauseInstanceOf(FlotillaException.InvalidRequest.class)
                .hasMessageContaining("use send");
        cluster.stage.runFor(1_000);
        assertThat(cluster.await(jobs.query("inner", new Job.Get(0)))).isZero();
    }

    @Test
    void callbackThatWaitsForACallFailsAtOnce() {
        CompletableFuture<Integer> both = jobs.call("a", new Job.Count(0))
                .thenApply(first -> jobs.call("b", new Job.Count(0)).join());

        assertThatThrownBy(() -> cluster.await(both)).hasCauseInstanceOf(FlotillaException.WouldDeadlock.class);
    }

    @Test
    void handlerLeavesNoInterruptToTheNext() {
        List<Boolean> found = new ArrayList<>();
        inHandler = () -> {
            found.add(Thread.currentThread().isInterrupted());
            Thread.currentThread().interrupt();
        };
        IntStream.range(0, 10)
                .mapToObj(i -> jobs.call("other", new Job.Count(0)))
                .toList()
                .forEach(cluster::await);

        assertThat(found).hasSize(10).containsOnly(false);
    }

    @Test
    void handlerLeavesNoMdcValueToTheNext() {
        List<Boolean> found = new ArrayList<>();
        inHandler = () -> {
            found.add(MDC.get("tenant") != null);
            MDC.put("tenant", "a");
        };
        IntStream.range(0, 10)
                .mapToObj(i -> jobs.call("k" + i, new Job.Count(0)))
                .toList()
                .forEach(cluster::await);

        assertThat(found).hasSize(10).containsOnly(false);
    }

    @Test
    void oneQuickRunEndsTheEarlyDetachingOfAKey() {
        cluster.await(jobs.call("bad", new Job.Count(300)));
        assertThat(List.of(delaysOtherKey(), delaysOtherKey())).containsExactly(false, true);
    }

    private boolean delaysOtherKey() {
        CompletableFuture<Integer> slow = jobs.call("bad", new Job.Count(200));
        CompletableFuture<Integer> other = jobs.call("other", new Job.Count(0));
        cluster.stage.runFor(100);
        boolean isDelayed = !other.isDone();
        cluster.await(slow);
        return isDelayed;
    }

    private void work(String id, long ms) {
        inHandler.run();
        if (ms > 0) {
            runs.add(id);
            cluster.work(ms);
        }
    }

    private void assertOthersAreServedFor(long ms) {
        for (long endMs = cluster.stage.nowMs() + ms; cluster.stage.nowMs() < endMs; ) {
            CompletableFuture<Integer> command = jobs.call("other", new Job.Count(0));
            CompletableFuture<Integer> query = jobs.query("other", new Job.Get(0));
            cluster.stage.runFor(200);
            assertThat(command).isCompleted();
            assertThat(query).isCompleted();
        }
    }
}
