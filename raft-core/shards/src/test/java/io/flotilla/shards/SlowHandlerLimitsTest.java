package io.flotilla.shards;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.entities.Command;
import io.flotilla.entities.Context;
import io.flotilla.entities.Entities;
import io.flotilla.entities.Entity;
import io.flotilla.entities.EntityClient;
import io.flotilla.entities.Kind;
import io.flotilla.entities.Message;
import io.flotilla.entities.Query;
import io.flotilla.entities.View;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The order of a slow key's calls, and its effect on other keys. All times are simulated. */
@Tag("slow")
class SlowHandlerLimitsTest extends ShardFaults {
    @Kind("job")
    final class Job extends Entity<Job.State> {
        record State(int count) {}

        record Count(long workMs) implements Command<Integer> {}

        /** Its first run waits for the end of an outage. */
        record Stamp() implements Command<Long> {}

        record Get(long workMs) implements Query<Integer> {}

        record Plan(int timers, long workMs) implements Command<Void> {}

        record Send(String to, long workMs) implements Command<Void> {}

        record Note(long workMs) implements Message {}

        int on(Count count, Context<State> job) {
            int before = job.state().count;
            work(job.id(), count.workMs);
            return job.set(new State(before + 1)).count;
        }

        long on(Stamp stamp, Context<State> job) {
            long waitMs = outageMs;
            outageMs = 0;
            work(job.id(), waitMs);
            return job.now().toEpochMilli();
        }

        int on(Get get, View<State> job) {
            int count = job.state().count;
            work(job.id(), get.workMs);
            return count;
        }

        void on(Plan plan, Context<State> job) {
            for (int i = 0; i < plan.timers; i++) {
                job.setTimer("t" + i, new Note(plan.workMs), Duration.ofMillis(500));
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

    private long outageMs;
    private Shards shards;
    private EntityClient<Job> jobs;

    @BeforeEach
    void start(@TempDir Path directory) {
        cluster = new ShardStage(1, 1, true);
        cluster.useRocksDb(directory);
        cluster.machines = Entities.of(new Job());
        cluster.bootstrap().stage.runFor(10_000);
        shards = Shards.of(cluster.client("web"), cluster.scheduler);
        jobs = EntityClient.of(shards, Job.class);
        cluster.await(jobs.call("other", new Job.Count(0)));
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void commandsKeepTheirOrderAroundASlowCommandOfAnotherClient() {
        var otherClient = EntityClient.of(Shards.of(cluster.client("ops"), cluster.scheduler), Job.class);
        cluster.await(otherClient.call("other", new Job.Count(0)));
        cluster.stage.setDelays(20);
        for (int startMs = 0; startMs < 600; startMs += 20) {
            var unused = otherClient.call("bad", new Job.Count(300));
            cluster.stage.runFor(startMs);
            CompletableFuture<Integer> first = jobs.call("bad", "first" + startMs, new Job.Count(0));
            cluster.stage.runFor(40);
            CompletableFuture<Integer> second = jobs.call("bad", "second" + startMs, new Job.Count(0));

            assertThat(cluster.await(first)).as("after %d ms", startMs).isLessThan(cluster.await(second));
            cluster.stage.runFor(500);
        }
    }

    @Test
    void laterEqualCommandDoesNotTakeTheResultOfASlowOne() {
        cluster.stage.setDelays(80);
        CompletableFuture<Integer> first = jobs.call("bad", new Job.Count(270));
        CompletableFuture<Integer> second = jobs.call("bad", new Job.Count(0));
        cluster.stage.runFor(300);
        CompletableFuture<Integer> third = jobs.call("bad", new Job.Count(270));

        assertThat(List.of(cluster.await(first), cluster.await(second), cluster.await(third)))
                .containsExactly(1, 2, 3);
    }

    @Test
    void newCommandDoesNotGetTheTimeOfAHungOne() {
        outageMs = 60_000;
        CompletableFuture<Long> hung = jobs.call("bad", new Job.Stamp());
        cluster.stage.runFor(61_000);
        assertThat(hung).isCompletedExceptionally();

        long calledMs = cluster.stage.nowMs();
        assertThat(cluster.await(jobs.call("bad", new Job.Stamp()))).isGreaterThanOrEqualTo(calledMs);
    }

    @Test
    void exportOfAnotherKindPassesAHungKey() {
        cluster.await(jobs.call("bad", new Job.Count(0)));
        var unused = jobs.query("bad", new Job.Get(60_000));
        cluster.stage.runFor(11_000);

        byte[] exportOfOrders = "order/{}".getBytes(UTF_8); // as EntityClient.export, which would block this thread
        assertThat(cluster.await(shards.find(null, exportOfOrders, null, 10, ShardStage.TIMEOUT))
                        .matches())
                .isEmpty();
    }

    @Test
    void timerOfAnotherKeyPassesTheTimersOfAKeyWithAnUnclaimedResult() {
        cluster.await(jobs.call("bad", new Job.Plan(300, 0)));
        var unused = jobs.withTimeout(Duration.ofSeconds(1)).call("bad", new Job.Count(2_000));
        cluster.stage.runFor(1_600);
        cluster.await(jobs.call("good", new Job.Plan(1, 0)));
        cluster.stage.runFor(500 + 2_000);

        assertThat(cluster.await(jobs.query("good", new Job.Get(0)))).isOne();
    }

    @Test
    void slowReceiverOfManySendersMakesProgress() {
        for (int from = 0; from < 6_000; from += 500) {
            IntStream.range(from, from + 500)
                    .mapToObj(i -> jobs.call("k" + i, new Job.Send("bad", 300)))
                    .toList()
                    .forEach(cluster::await);
        }
        cluster.stage.setDelays(80);
        cluster.stage.runFor(20_000);

        assertThat(cluster.await(jobs.query("bad", new Job.Get(0))))
                .as("the messages applied after %d runs", runs.size())
                .isGreaterThanOrEqualTo(runs.size() - 2);
    }

    @Test
    void messageThatOutlastsItsSnapshotAppliesBesideCommands() {
        cluster.await(jobs.call("other", new Job.Send("bad", 20_000)));
        for (int second = 0; second < 90; second++) {
            var unused = jobs.call("bad", new Job.Count(0));
            cluster.stage.runFor(1_000);
        }

        assertThat(runs).containsExactly("bad");
    }

    private void work(String id, long ms) {
        if (ms > 0) {
            runs.add(id);
            cluster.work(ms);
        }
    }
}
