package io.flotilla.shards;

import static io.flotilla.shards.ShardStage.HOSTS;
import static io.flotilla.shards.ShardStage.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.ProblemKind;
import io.flotilla.Routing;
import io.flotilla.entities.Command;
import io.flotilla.entities.Context;
import io.flotilla.entities.Entities;
import io.flotilla.entities.Entity;
import io.flotilla.entities.EntityClient;
import io.flotilla.entities.Kind;
import io.flotilla.entities.Message;
import io.flotilla.entities.Rows;
import io.flotilla.rocksdb.ReadView;
import io.flotilla.shards.format.Envelope;
import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.ShardItem;
import io.flotilla.shards.operator.ShardInspector;
import io.flotilla.shards.partition.HiddenKeys;
import io.flotilla.statemachine.Result;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Entities on simulated hosts, with one group. */
@Tag("slow")
class EntityFaultsTest extends ShardFaults {
    private static final String BUG = "bug";

    @Kind("job")
    final class Job extends Entity<Job.State> {
        record State(int count, String padding) {}

        record Count(int paddingBytes) implements Command<Integer> {}

        record Plan(String text, long delayMs) implements Command<Void> {}

        record Send(String to, String text) implements Command<Void> {}

        record Note(String text) implements Message {}

        record CountNotes() implements Command<Integer> {}

        static final Rows<Note> NOTES = Rows.of("notes", Note.class);

        int on(CountNotes count, Context<State> job) {
            runs++;
            inHandler.run();
            try {
                job.put(NOTES, "only", new Note(""));
                return 1;
            } catch (RuntimeException e) {
                return -1;
            }
        }

        int on(Count count, Context<State> job) {
            runs++;
            inHandler.run();
            return job.set(new State(job.state().count + 1, "x".repeat(count.paddingBytes))).count;
        }

        void on(Plan plan, Context<State> job) {
            job.setTimer(plan.text, new Note(plan.text), Duration.ofMillis(plan.delayMs));
        }

        void on(Send send, Context<State> job) {
            job.send(Job.class, send.to, new Note(send.text));
        }

        void on(Note note, Context<State> job) {
            notes.add(note.text);
            if (note.text.equals(BUG)) {
                throw new IllegalStateException("the test's bug");
            }
        }
    }

    /** Each run of a message or a timer. */
    private final List<String> notes = new ArrayList<>();

    private Runnable inHandler = () -> {};
    private int runs;
    private int waitingEntries;

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void failedMessageIsRetriedSlowlyNamedAndSkipped() {
        EntityClient<Job> jobs = start(false);
        cluster.await(jobs.call("a", new Job.Send("b", BUG)));
        cluster.await(jobs.call("a", new Job.Send("b", "behind")));
        cluster.await(jobs.call("c", new Job.Send("b", "beside")));
        cluster.stage.runFor(40_000);

        assertThat(Collections.frequency(notes, BUG)).isBetween(4, 7);
        assertThat(notes).contains("beside").doesNotContain("behind");
        assertThat(warnings()).contains("a message has failed").doesNotContain("job/");

        skip(ShardItem.Kind.MESSAGE);
        assertThat(notes).contains("behind");
        assertThat(warnings()).doesNotContain("has failed");
    }

    @Test
    void failedTimerMovesWithItsQueueAndIsSkipped() {
        EntityClient<Job> jobs = start(false);
        for (int i = 0; i < 8; i++) {
            cluster.await(jobs.call("k" + i, new Job.Plan(BUG, 0)));
            cluster.await(jobs.call("k" + i, new Job.Plan("behind", 100)));
        }
        cluster.stage.runFor(2_000);
        cluster.await(cluster.on("h1").resize(3, TIMEOUT));
        cluster.stage.runFor(5_000);

        assertThat(notes).containsOnly(BUG);
        assertThat(warnings()).contains("keys have a failed timer").doesNotContain("job/");

        for (int i = 0; i < 8; i++) {
            skip(ShardItem.Kind.TIMER);
        }
        cluster.stage.runFor(60_000);
        assertThat(Collections.frequency(notes, "behind")).isEqualTo(8);
        assertThat(warnings()).doesNotContain("timer");
    }

    @Test
    void newLeaderFiresTheTimerThatItsPredecessorHasPassedOver() {
        EntityClient<Job> jobs = start(false);
        cluster.await(jobs.call("a", new Job.Plan("due", 1_000)));
        cluster.aroundPreparing = (group, batch, store, prepare) -> {};
        cluster.stage.runFor(3_000);
        assertThat(notes).isEmpty();

        cluster.crash(leader());
        cluster.aroundPreparing = (group, batch, store, prepare) -> prepare.run(batch, store);
        cluster.stage.runFor(10_000);

        assertThat(notes).containsExactly("due");
    }

    @Test
    void storageFailureIsNoResultEvenIfItIsCaught() {
        EntityClient<Job> jobs = start(false);
        int[] failures = {0};
        inHandler = () -> failures[0] = runs <= 2 ? 1 : 0;
        cluster.aroundPreparing = (group, batch, store, prepare) -> prepare.run(batch, new ReadView() {
            @Override
            public byte @Nullable [] get(byte[] key) {
                if (RowKeys.hasHash(key) && !HiddenKeys.isHidden(key) && failures[0]-- > 0) {
                    throw new UncheckedIOException(new IOException("the disk has failed"));
                }
                return store.get(key);
            }

            @Override
            public List<Entry> scan(byte[] from, byte @Nullable [] to, int limit) {
                return store.scan(from, to, limit);
            }
        });

        assertThat(cluster.await(jobs.call("a", "request", new Job.CountNotes())))
                .isOne();
        assertThat(runs).isEqualTo(3);
    }

    /** The sessions repeat the calls whose answers are lost with the old leader. */
    @Test
    void busyKeyRecoversFromAChangeOfLeaderWithoutWaitingCalls() {
        EntityClient<Job> jobs = start(false);
        cluster.await(jobs.call("hot", new Job.Count(0)));
        cluster.stage.setDelays(40);
        List<CompletableFuture<Integer>> calls = new ArrayList<>();
        for (int i = 0; i < 600; i++) {
            calls.add(jobs.call("hot", new Job.Count(0)));
            cluster.stage.runFor(1);
            if (i == 300) {
                cluster.crash(leader());
            }
        }

        assertThat(calls.stream().map(cluster::await).sorted())
                .containsExactlyElementsOf(IntStream.rangeClosed(2, 601).boxed().toList());
        assertThat(waitingEntries).isZero();
    }

    @Test
    void leaderWithoutAQuorumPreparesBoundedBytes() {
        EntityClient<Job> jobs = start(false);
        cluster.await(jobs.call("hot", new Job.Count(0)));
        String leader = leader();
        EntityClient<Job> local = EntityClient.of(cluster.on(leader), Job.class);
        cluster.await(local.call("hot", new Job.Count(0)));
        cluster.stage.partition(
                List.of(leader), HOSTS.stream().filter(id -> !id.equals(leader)).toList());
        runs = 0;

        List<CompletableFuture<Integer>> calls = IntStream.range(0, 60)
                .mapToObj(i -> local.call("hot", new Job.Count(400_000)))
                .toList();
        cluster.stage.runFor(300);
        assertThat(runs).as("each holds 800 kB of 16 MiB").isBetween(15, 25);

        cluster.stage.heal();
        assertThat(calls.stream().map(cluster::await)).doesNotHaveDuplicates().contains(62);
    }

    @Test
    void healthNamesTheKeyOfAHungCall() {
        EntityClient<Job> jobs = start(true);
        cluster.await(jobs.call("other", new Job.Count(0)));
        inHandler = () -> cluster.work(20_000);
        var unused = jobs.withTimeout(Duration.ofSeconds(1)).call("endless", new Job.Count(0));
        cluster.stage.runFor(11_000);

        assertThat(cluster.problems(ProblemKind.HANDLER_HUNG)).isNotEmpty();
        assertThat(cluster.problems().toString()).doesNotContain("job/");

        inHandler = () -> {};
        cluster.stage.runFor(20_000);
        assertThat(cluster.problems()).isEmpty();
        assertThat(cluster.await(jobs.call("endless", new Job.Count(0)))).isOne();
    }

    @Test
    void clientCannotSendARecording() {
        start(false);

        assertThatThrownBy(() -> cluster.await(
                        cluster.client("ops").propose(FIRST, Opcode.RECORDED.toBytes(), TIMEOUT, Routing.FORWARD)))
                .hasCauseInstanceOf(FlotillaException.PermissionDenied.class);
    }

    /** In memory, no start can look at the stored state. */
    @Test
    void buildWithAStateMachineServesNothingAndHarmsNothing() {
        EntityClient<Job> jobs = start(false);
        cluster.await(jobs.call("a", new Job.Count(0)));
        Supplier<PartitionMachine> entities = cluster.machines;

        restartAll(Lists::new);
        Shards shards = cluster.on("h1");
        assertThat(cluster.problems(ProblemKind.WRONG_BUILD)).isNotEmpty();
        assertThatThrownBy(() -> cluster.read(shards, "job/a")).hasCauseInstanceOf(FlotillaException.Unsupported.class);
        assertThatThrownBy(() -> cluster.await(shards.propose(Lists.bytes("job/a"), new byte[1], ShardRun.SHORT)))
                .hasCauseInstanceOf(FlotillaException.class);

        restartAll(entities);
        assertThat(cluster.await(jobs.call("a", new Job.Count(0)))).isEqualTo(2);
    }

    private EntityClient<Job> start(boolean mayHang) {
        cluster = new ShardStage(1, 1, mayHang);
        cluster.machines = Entities.of(new Job());
        cluster.around = (group, command, store, update) -> {
            Result result = update.call();
            waitingEntries += Envelope.isRefusal(result.data()) ? 1 : 0;
            return result;
        };
        cluster.bootstrap().stage.runFor(10_000);
        waitingEntries = 0;
        return EntityClient.of(Shards.of(cluster.client("web"), cluster.scheduler), Job.class);
    }

    private void restartAll(Supplier<PartitionMachine> machines) {
        cluster.machines = machines;
        HOSTS.forEach(cluster::crash);
        HOSTS.forEach(cluster::start);
        cluster.stage.runFor(10_000);
    }

    private String leader() {
        return host(hostsOf(FIRST).get(0)).leader(FIRST).hostId();
    }

    /** Does what an operator does with {@code flotilla events}. */
    private void skip(ShardItem.Kind kind) {
        ShardInspector inspector = ShardInspector.of(cluster.client("ops"), cluster.scheduler);
        ShardItem failed = cluster.await(inspector.backlog(null, 100, TIMEOUT)).items().stream()
                .map(ShardInspector.Found::item)
                .filter(item -> item.kind() == kind && item.note().contains("the test's bug"))
                .findFirst()
                .orElseThrow();
        ShardInspector.Found found = cluster.await(inspector.find(new String(failed.name(), UTF_8), TIMEOUT));
        assertThat(cluster.await(inspector.skip(found, TIMEOUT))).isTrue();
        cluster.stage.runFor(2_000);
    }

    private String warnings() {
        return cluster.await(cluster.on("h1").status(TIMEOUT)).warnings().toString();
    }
}
