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
import io.flotilla.shards.format.ShardItem;
import io.flotilla.shards.operator.ShardInspector;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A slow key's calls after a caller or an operator has given one up. All times are simulated. */
@Tag("slow")
class AbandonedCallsTest extends ShardFaults {
    @Kind("job")
    final class Job extends Entity<Job.State> {
        record State(List<String> notes) {}

        record Add(String text, long workMs) implements Command<Integer> {}

        record Send(String to, String text) implements Command<Void> {}

        record Plan() implements Command<Void> {}

        record Get() implements Query<List<String>> {}

        /** Its first run waits for the end of an outage. */
        record Note(String text) implements Message {}

        /** Its first run waits for the end of an outage. */
        record Stamp() implements Message {}

        int on(Add add, Context<State> job) {
            List<String> notes = new ArrayList<>(job.state().notes);
            notes.add(add.text);
            if (add.workMs > 0) {
                cluster.work(add.workMs);
            }
            return job.set(new State(notes)).notes.size();
        }

        void on(Send send, Context<State> job) {
            job.send(Job.class, send.to, new Note(send.text));
        }

        void on(Plan plan, Context<State> job) {
            job.setTimer("", new Stamp(), Duration.ofSeconds(1));
        }

        void on(Note note, Context<State> job) {
            on(new Add(note.text, takeOutageMs()), job);
        }

        void on(Stamp stamp, Context<State> job) {
            on(new Add(Long.toString(job.now().toEpochMilli()), takeOutageMs()), job);
        }

        List<String> on(Get get, View<State> job) {
            return job.state().notes;
        }
    }

    private long outageMs;
    private EntityClient<Job> jobs;
    private EntityClient<Job> otherClient;
    private ShardInspector inspector;

    @BeforeEach
    void start(@TempDir Path directory) {
        cluster = new ShardStage(1, 1, true);
        cluster.useRocksDb(directory);
        cluster.machines = Entities.of(new Job());
        cluster.bootstrap().stage.runFor(10_000);
        jobs = EntityClient.of(Shards.of(cluster.client("web"), cluster.scheduler), Job.class);
        var ops = cluster.client("ops");
        otherClient = EntityClient.of(Shards.of(ops, cluster.scheduler), Job.class);
        inspector = ShardInspector.of(ops, cluster.scheduler);
        cluster.await(jobs.call("other", new Job.Add("", 0)));
        cluster.await(otherClient.call("other", new Job.Add("", 0)));
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void commandsKeepTheirOrderAfterAnEarlierOneHasTimedOut() {
        cluster.stage.setDelays(20);
        for (int pauseMs = 2_000; pauseMs < 2_300; pauseMs += 20) {
            String id = "k" + pauseMs;
            timeOutBehindASlowCommand(id);
            cluster.stage.runFor(pauseMs - 300);
            // Renews the route, so that no search orders the calls.
            var unused = jobs.call("other", new Job.Add("", 0));
            cluster.stage.runFor(300);
            CompletableFuture<Integer> first = jobs.call(id, new Job.Add("first", 0));
            cluster.stage.runFor(25);
            CompletableFuture<Integer> second = jobs.call(id, new Job.Add("second", 0));

            assertThat(cluster.await(first)).as("after %d ms", pauseMs).isLessThan(cluster.await(second));
        }
    }

    @Test
    void cancelledCallIsNotSentAfterAnOutage() {
        List<String> down = hostsOf(FIRST).subList(0, 2);
        down.forEach(cluster::crash);
        CompletableFuture<Integer> kept = jobs.call("a", new Job.Add("kept", 0));
        cluster.stage.runFor(5_000);
        List<CompletableFuture<Integer>> calls = List.of(
                jobs.call("a", new Job.Add("plain", 0)), otherClient.call("a", "id", new Job.Add("with an id", 0)));
        cluster.stage.runFor(1_000);
        calls.forEach(call -> assertThat(call.cancel(true)).isTrue());
        down.forEach(cluster::start);
        cluster.await(kept);
        jobs.call("a", new Job.Add("at once", 0)).cancel(true);
        cluster.stage.runFor(20_000);

        assertThat(cluster.await(jobs.query("a", new Job.Get()))).containsExactly("kept");
    }

    @Test
    void keyServesAClientAtOnceAfterItsSlowCommandHasEnded() {
        timeOutBehindASlowCommand("a");

        long calledMs = cluster.stage.nowMs();
        cluster.await(jobs.call("a", new Job.Add("next", 0)));
        assertThat(cluster.stage.nowMs() - calledMs).isLessThan(500);
    }

    @Test
    void skippedMessageDoesNotApplyAfterALaterOne() {
        outageMs = 40_000;
        cluster.await(jobs.call("from", new Job.Send("to", "skipped")));
        cluster.stage.runFor(25_000);
        skip(ShardItem.Kind.MESSAGE);
        String leader = host(hostsOf(FIRST).get(0)).leader(FIRST).hostId();
        String next = hostsOf(FIRST).stream()
                .filter(id -> !id.equals(leader))
                .findFirst()
                .orElseThrow();
        cluster.await(host(leader).transferLeadership(FIRST, next, ShardStage.TIMEOUT));
        cluster.await(jobs.call("from", new Job.Send("to", "later")));
        cluster.stage.runFor(60_000);

        assertThat(cluster.await(jobs.query("to", new Job.Get()))).endsWith("later");
    }

    @Test
    void skippedMessageLeavesNoReceipt() {
        outageMs = 600_000;
        cluster.await(jobs.call("from", new Job.Send("to", "skipped")));
        cluster.stage.runFor(25_000);
        skip(ShardItem.Kind.MESSAGE);
        cluster.stage.runFor(700_000);

        byte[] key = "job/to".getBytes(UTF_8);
        assertThat(cluster.await(inspector.key(key, null, 10, ShardStage.TIMEOUT))
                        .items())
                .extracting(ShardItem::kind)
                .isSubsetOf(ShardItem.Kind.ROW);
    }

    @Test
    void newTimerDoesNotTakeTheResultOfASkippedOne() {
        outageMs = 60_000;
        cluster.await(jobs.call("a", new Job.Plan()));
        cluster.stage.runFor(25_000);
        assertThat(cluster.await(inspector.skipFailedTimers("job/Stamp", ShardStage.TIMEOUT)))
                .isOne();
        cluster.stage.runFor(120_000);

        long plannedMs = cluster.stage.nowMs();
        cluster.await(jobs.call("a", new Job.Plan()));
        cluster.stage.runFor(5_000);
        assertThat(cluster.await(jobs.query("a", new Job.Get())))
                .singleElement()
                .satisfies(firedMs -> assertThat(Long.parseLong(firedMs)).isGreaterThan(plannedMs));
    }

    /** Takes 1.1 s, and both commands have ended by then. */
    private void timeOutBehindASlowCommand(String id) {
        CompletableFuture<Integer> slow = otherClient.call(id, new Job.Add("slow", 600));
        cluster.stage.runFor(100);
        CompletableFuture<Integer> late =
                jobs.withTimeout(Duration.ofMillis(200)).call(id, new Job.Add("late", 0));
        cluster.stage.runFor(1_000);
        assertThat(slow).isCompleted();
        assertThat(late).isCompletedExceptionally();
    }

    private void skip(ShardItem.Kind kind) {
        ShardItem item = cluster.await(inspector.backlog(null, 10, ShardStage.TIMEOUT)).items().stream()
                .map(ShardInspector.Found::item)
                .filter(each -> each.kind() == kind)
                .findFirst()
                .orElseThrow();
        ShardInspector.Found found = cluster.await(inspector.find(new String(item.name(), UTF_8), ShardStage.TIMEOUT));
        assertThat(cluster.await(inspector.skip(found, ShardStage.TIMEOUT))).isTrue();
    }

    private long takeOutageMs() {
        long ms = outageMs;
        outageMs = 0;
        return ms;
    }
}
