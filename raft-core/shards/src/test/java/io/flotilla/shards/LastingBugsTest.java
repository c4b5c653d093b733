package io.flotilla.shards;

import static io.flotilla.shards.ShardStage.HOSTS;
import static io.flotilla.shards.ShardStage.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.entities.Command;
import io.flotilla.entities.Context;
import io.flotilla.entities.Entities;
import io.flotilla.entities.Entity;
import io.flotilla.entities.EntityClient;
import io.flotilla.entities.Kind;
import io.flotilla.entities.Message;
import io.flotilla.entities.Returned;
import io.flotilla.rocksdb.ReadView;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.shards.format.ShardItem;
import io.flotilla.shards.operator.ShardInspector;
import io.flotilla.statemachine.Result;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Slow handlers, many failures and a wrong build, on simulated hosts with one group. */
@Tag("slow")
class LastingBugsTest extends ShardFaults {
    @Kind("job")
    final class Job extends Entity<Job.State> {
        record State(int count) {}

        record Count() implements Command<Integer> {}

        record Plan(String text, long delayMs) implements Command<Void> {}

        record Send(String to, String text) implements Command<Void> {}

        record Note(String text) implements Message {}

        record Announce() implements Command<Void> {}

        record Announced() implements io.flotilla.entities.Event {}

        void on(Announce announce, Context<State> job) {
            job.emit(new Announced());
        }

        int on(Count count, Context<State> job) {
            onCount.run();
            return job.set(new State(job.state().count + 1)).count;
        }

        void on(Plan plan, Context<State> job) {
            job.setTimer(plan.text, new Note(plan.text), Duration.ofMillis(plan.delayMs));
        }

        void on(Send send, Context<State> job) {
            job.send(Job.class, send.to, new Note(send.text));
        }

        void on(Note note, Context<State> job) {
            runs.add(note.text);
            onNote.accept(note.text);
        }

        void on(Returned<Note> returned, Context<State> job) {
            runs.add("returned as " + returned.code());
        }
    }

    /** Like a typed machine, it checks each message with its own codec. */
    private static final class Other implements PartitionMachine {
        @Override
        public Result update(PartitionCommand command, WriteView partition) {
            return Result.NONE;
        }

        @Override
        public byte[] lookup(byte[] query, ReadView partition) {
            return query;
        }

        @Override
        public void checkCommand(ByteBuffer command, int version) {
            throw new IllegalArgumentException("unknown type");
        }
    }

    private Runnable onCount = () -> {};
    private final List<String> runs = new ArrayList<>();
    private Consumer<String> onNote = text -> {
        if (text.startsWith("bug")) {
            throw new IllegalStateException("the test's bug");
        }
    };

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void wrongBuildRefusesNoMessage() {
        EntityClient<Job> jobs = start(false);
        cluster.await(jobs.call("a", new Job.Send("b", "bug")));
        cluster.stage.runFor(500);
        Supplier<PartitionMachine> entities = cluster.machines;
        restartAll(Other::new);
        onNote = text -> {};
        runs.clear();
        restartAll(entities);
        assertThat(runs).containsExactly("bug");
    }

    @Test
    void wrongBuildConsumesNoEvent() {
        EntityClient<Job> jobs = start(false);
        cluster.await(jobs.call("a", new Job.Announce()));
        Supplier<PartitionMachine> entities = cluster.machines;
        cluster.sink = EventSink.forEach(event -> runs.add("the wrong build's sink"));
        restartAll(Other::new);
        cluster.sink = EventSink.forEach(event -> runs.add("the right build's sink"));
        restartAll(entities);
        assertThat(runs).containsExactly("the right build's sink");
    }

    @Test
    void slowTimerIsPausedAndLeavesTheGroupAlive() {
        slow(new Job.Plan("bug", 100));
    }

    @Test
    void slowMessageIsPausedAndLeavesTheGroupAlive() {
        slow(new Job.Send("b", "bug"));
    }

    @Test
    void manySlowFailuresShareOnePause() {
        EntityClient<Job> jobs = start(true);
        onNote = text -> {
            cluster.work(4_000);
            throw new IllegalStateException("the test's timeout");
        };
        IntStream.range(0, 30)
                .mapToObj(i -> jobs.call("a" + i, new Job.Send("b" + i, "bug")))
                .toList()
                .forEach(cluster::await);
        cluster.stage.runFor(400_000);
        runs.clear();
        cluster.stage.runFor(120_000);

        assertThat(runs).hasSizeBetween(1, 2);
    }

    /** The group can run 100 calls in a simulated second, and gets 200. */
    @Test
    void overloadIsShedBeforeItIsPrepared() {
        EntityClient<Job> jobs = start(true).withTimeout(Duration.ofSeconds(2));
        cluster.await(jobs.call("first", new Job.Count()));
        onCount = () -> cluster.work(10);
        List<CompletableFuture<Integer>> calls = new ArrayList<>();
        for (int i = 0; i < 2_400; i++) {
            calls.add(jobs.call("k" + i, new Job.Count()));
            cluster.stage.runFor(5);
        }
        cluster.stage.runFor(5_000);

        assertThat(calls.subList(1_200, 2_400).stream()
                        .filter(call -> !call.isCompletedExceptionally())
                        .count())
                .isGreaterThan(500);
    }

    /** The handler waits for longer than the stage's step timeout of 3 s, and then throws. */
    private void slow(Command<Void> command) {
        EntityClient<Job> jobs = start(true);
        onNote = text -> {
            cluster.work(4_000);
            throw new IllegalStateException("the test's timeout");
        };
        cluster.await(jobs.call("a", command));
        cluster.stage.runFor(240_000);
        int before = runs.size();
        List<CompletableFuture<Integer>> calls = new ArrayList<>();
        for (int i = 0; i < 60; i++) {
            calls.add(jobs.withTimeout(Duration.ofSeconds(1)).call("other", new Job.Count()));
            cluster.stage.runFor(1_000);
        }
        cluster.stage.runFor(2_000);
        long failed = calls.stream()
                .filter(CompletableFuture::isCompletedExceptionally)
                .count();
        assertThat(runs.size() - before)
                .as("runs in the fifth minute; %s of 60 other calls failed; %s; %s", failed, warnings(), items())
                .isLessThanOrEqualTo(2);
    }

    @Test
    void skippingAFailedTimerLetsTheLaterOnesFire() {
        EntityClient<Job> jobs = start(false);
        cluster.await(jobs.call("a", new Job.Plan("bug", 0)));
        cluster.await(jobs.call("a", new Job.Plan("behind", 100)));
        cluster.stage.runFor(1_040_000);
        ShardInspector inspector = ShardInspector.of(cluster.client("ops"), cluster.scheduler);
        ShardItem failed = cluster.await(inspector.backlog(null, 100, TIMEOUT)).items().stream()
                .map(ShardInspector.Found::item)
                .filter(item -> item.note().contains("the test's bug"))
                .findFirst()
                .orElseThrow();
        ShardInspector.Found found = cluster.await(inspector.find(new String(failed.name(), UTF_8), TIMEOUT));
        assertThat(cluster.await(inspector.skip(found, TIMEOUT))).isTrue();
        cluster.stage.runFor(300_000);
        assertThat(runs).as("warnings: %s, items: %s", warnings(), items()).contains("behind");
    }

    @Test
    void manyFailingMessagesDoNotDelayOthers() {
        EntityClient<Job> jobs = start(false);
        for (int i = 0; i < 3_000; i += 100) {
            List<CompletableFuture<Void>> calls = new ArrayList<>();
            for (int k = i; k < i + 100; k++) {
                calls.add(jobs.call("s" + k, new Job.Send("r" + k, "bug")));
            }
            calls.forEach(cluster::await);
        }
        cluster.stage.runFor(20_000);
        List<Long> delaysMs = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            String text = "good" + i;
            cluster.await(jobs.call("g" + i, new Job.Send("h" + i, text)));
            long startMs = cluster.stage.nowMs();
            List<String> seen = runs;
            seen.clear();
            cluster.stage.runUntil(() -> seen.contains(text), 60_000);
            delaysMs.add(cluster.stage.nowMs() - startMs);
            cluster.stage.runFor(137);
        }
        assertThat(delaysMs).as("simulated time").allMatch(ms -> ms < 1_500);
    }

    private EntityClient<Job> start(boolean mayHang) {
        cluster = new ShardStage(1, 1, mayHang);
        cluster.machines = Entities.of(new Job());
        cluster.bootstrap().stage.runFor(10_000);
        return EntityClient.of(Shards.of(cluster.client("web"), cluster.scheduler), Job.class);
    }

    private void restartAll(Supplier<PartitionMachine> machines) {
        cluster.machines = machines;
        HOSTS.forEach(cluster::crash);
        HOSTS.forEach(cluster::start);
        cluster.stage.runFor(15_000);
    }

    private String warnings() {
        return cluster.await(cluster.on("h1").status(TIMEOUT)).warnings().toString();
    }

    private List<String> items() {
        ShardInspector inspector = ShardInspector.of(cluster.client("ops"), cluster.scheduler);
        return cluster.await(inspector.backlog(null, 100, TIMEOUT)).items().stream()
                .map(found ->
                        found.item().kind() + " " + new String(found.item().name(), UTF_8) + " "
                                + found.item().note())
                .toList();
    }
}
