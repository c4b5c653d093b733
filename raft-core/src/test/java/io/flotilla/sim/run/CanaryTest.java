package io.flotilla.sim.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.EntryBlock;
import io.flotilla.model.HardState;
import io.flotilla.model.LogWrite;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.internal.Message;
import io.flotilla.sim.Fault;
import io.flotilla.sim.Quiet;
import io.flotilla.sim.Scenario;
import io.flotilla.sim.ScenarioFile;
import io.flotilla.sim.Setup;
import io.flotilla.sim.Violation;
import io.flotilla.sim.World;
import io.flotilla.sim.check.Invariant;
import io.flotilla.sim.fault.FaultKind;
import io.flotilla.sim.fault.Parameter;
import io.flotilla.sim.work.KvWorkload;
import io.flotilla.sim.work.MachineMaker;
import io.flotilla.sim.work.OddKv;
import io.flotilla.sim.work.StaleKv;
import io.flotilla.spi.Transport;
import io.flotilla.spi.WriteBatch;
import io.flotilla.testkit.InMemoryDisk;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests that the simulator can fail. A store, network, clock or state machine breaks one rule of its contract, and the
 * checkers must detect that.
 */
@Tag("long")
@Tag("virtual")
@Tag("release")
class CanaryTest {
    private static final long EVENTS = 20_000;
    /** The search ends at the first seed that notices. Some faults need a contested election, which few seeds have. */
    private static final long SEEDS = 60;

    /**
     * A world with one injected bug.
     *
     * @param name describes the bug
     * @param scenario transforms a seed's scenario
     * @param breaks the invariant that must be reported; null if that depends on what happens first
     */
    private record Canary(
            String name,
            Setup setup,
            UnaryOperator<Scenario> scenario,
            @Nullable Invariant breaks) {
        boolean isMeant(String violation) {
            return breaks == null || violation.startsWith(breaks + ": ");
        }

        @Override
        public String toString() {
            return name;
        }
    }

    private static Canary store(String name, UnaryOperator<WriteBatch> write, @Nullable Invariant breaks) {
        return new Canary("a store " + name, Setup.USUAL.withWrite(write), UnaryOperator.identity(), breaks);
    }

    private static Canary network(String name, UnaryOperator<Transport> end, Invariant breaks) {
        return new Canary("a network " + name, Setup.USUAL.withNetwork(end), UnaryOperator.identity(), breaks);
    }

    private static Canary machine(String name, MachineMaker maker, Invariant breaks) {
        return new Canary("a machine " + name, Setup.of(maker, KvWorkload::new), UnaryOperator.identity(), breaks);
    }

    static Stream<Canary> canaries() {
        return Stream.of(
                store("forgets votes", CanaryTest::forgetVotes, Invariant.PERSIST_BEFORE_PROMISE),
                store("forgets terms", CanaryTest::forgetTerms, Invariant.TERMS_NEVER_FALL),
                store("forgets entries", CanaryTest::forgetEntries, Invariant.PERSIST_BEFORE_PROMISE),
                store("keeps entries that were replaced", new KeepsReplaced(), null),
                new Canary(
                        "a store reports what it has not flushed",
                        Setup.USUAL.withDisks(seed -> {
                            InMemoryDisk disk = new InMemoryDisk();
                            disk.setSyncsIgnored(true);
                            return disk;
                        }),
                        UnaryOperator.identity(),
                        Invariant.RECOVERY),
                network("delivers to another host", FaultyTransport::misdirects, Invariant.LIVENESS),
                network("repeats requests", FaultyTransport::repeatsRequests, Invariant.APPLIED_ONCE),
                network(
                        "turns refusals of votes into votes",
                        FaultyTransport.changes(CanaryTest::grant),
                        Invariant.ELECTED),
                network(
                        "says that all is committed",
                        FaultyTransport.changes(CanaryTest::commit),
                        Invariant.STATE_MACHINE_SAFETY),
                new Canary(
                        "a clock goes back",
                        Setup.USUAL,
                        scenario -> withClocksMoved(scenario, -TimeUnit.HOURS.toNanos(1)),
                        null),
                machine("applies twice", OddKv.maker(OddKv.Oddity.APPLIES_TWICE), Invariant.LINEARIZABLE),
                machine("skips commands", OddKv.maker(OddKv.Oddity.SKIPS), Invariant.LINEARIZABLE),
                machine(
                        "gives the result of another command",
                        OddKv.maker(OddKv.Oddity.ANSWERS_ANOTHER),
                        Invariant.LINEARIZABLE),
                machine("answers stale reads", StaleKv.maker(), Invariant.LINEARIZABLE));
    }

    @ParameterizedTest
    @MethodSource("canaries")
    void isNoticed(Canary canary) {
        try (Quiet quiet = new Quiet()) {
            List<String> found = new ArrayList<>(); // a bug may first violate another invariant
            for (long seed = 1; seed <= SEEDS && found.stream().noneMatch(canary::isMeant); seed++) {
                Throwable failure =
                        Minimizer.failureOf(canary.scenario.apply(Scenario.ofSeed(seed, EVENTS)), canary.setup);
                if (failure != null) {
                    assertThat(failure).isInstanceOf(Violation.class);
                    found.add(String.valueOf(failure.getMessage()));
                }
            }
            assertThat(found).anyMatch(canary::isMeant);
        }
    }

    /** The wrappers that inject the bugs cause no violation by themselves. */
    @Test
    void nothingIsNoticedWhereEveryPromiseIsKept() {
        try (Quiet quiet = new Quiet()) {
            Setup setup = Setup.USUAL.withNetwork(FaultyTransport::new).withWrite(batch -> each(batch, write -> write));
            Scenario scenario = Scenario.ofSeed(1, EVENTS);
            assertThat(Minimizer.failureOf(scenario, setup)).isNull();
            assertThat(Minimizer.failureOf(withClocksMoved(scenario, 0), setup)).isNull();
        }
    }

    static WriteBatch each(WriteBatch batch, UnaryOperator<LogWrite> change) {
        WriteBatch changed = new WriteBatch();
        changed.addAll(batch);
        changed.writes().replaceAll(change);
        return changed;
    }

    static LogWrite with(LogWrite write, @Nullable HardState state, List<EntryBlock> blocks) {
        return new LogWrite(
                write.key(),
                write.groupUid(),
                write.writeId(),
                state,
                write.commitHint(),
                blocks,
                write.compactTo(),
                write.start());
    }

    /** The term is kept, the vote is not. */
    static WriteBatch forgetVotes(WriteBatch batch) {
        return each(batch, write -> {
            HardState state = write.hardState();
            return state == null ? write : with(write, new HardState(state.term(), 0, state.commit()), write.blocks());
        });
    }

    /** Term and vote are acknowledged and not written. */
    private static WriteBatch forgetTerms(WriteBatch batch) {
        return each(batch, write -> write.writeId() % 20 != 19 ? write : with(write, null, write.blocks()));
    }

    /** Entries are acknowledged and not written. */
    private static WriteBatch forgetEntries(WriteBatch batch) {
        return each(batch, write -> write.writeId() % 20 != 19 ? write : with(write, write.hardState(), List.of()));
    }

    /** Where a later leader replaces entries, the old ones stay. */
    private static final class KeepsReplaced implements UnaryOperator<WriteBatch> {
        /** By first index. */
        private final Map<ReplicaKey, TreeMap<Long, EntryBlock>> logs = new HashMap<>();

        @Override
        public WriteBatch apply(WriteBatch batch) {
            return each(batch, write -> {
                if (write.writeId() == 1) {
                    logs.remove(write.key()); // left by an earlier run
                }
                TreeMap<Long, EntryBlock> log = logs.computeIfAbsent(write.key(), key -> new TreeMap<>());
                List<EntryBlock> kept = new ArrayList<>();
                write.blocks().forEach(block -> keep(log, block, write.groupUid(), kept));
                return with(write, write.hardState(), kept);
            });
        }

        private static void keep(
                NavigableMap<Long, EntryBlock> log, EntryBlock block, long uid, List<EntryBlock> kept) {
            long first = block.firstIndex();
            long end = block.lastIndex() + 1;
            Map.Entry<Long, EntryBlock> old = log.floorEntry(first);
            long oldEnd = old == null
                    ? first
                    : Math.max(first, Math.min(old.getValue().lastIndex() + 1, end));
            if (old != null && oldEnd > first) {
                kept.add(old.getValue().slice(first, oldEnd, uid));
            }
            if (oldEnd < end) {
                kept.add(block.slice(oldEnd, end, uid));
            }
            log.tailMap(first).clear();
            kept.forEach(part -> log.put(part.firstIndex(), part));
        }
    }

    /** Turns a rejected vote into a granted one. */
    private static Message grant(Message message) {
        return message instanceof Message.VoteResponse vote
                ? new Message.VoteResponse(vote.groupId(), vote.groupUid(), vote.from(), vote.to(), vote.term(), true)
                : message;
    }

    /** Marks all entries of a message as committed. */
    private static Message commit(Message message) {
        if (!(message instanceof Message.Replicate sent) || sent.blocks().isEmpty()) {
            return message;
        }
        return new Message.Replicate(
                sent.groupId(),
                sent.groupUid(),
                sent.from(),
                sent.to(),
                sent.term(),
                sent.previousIndex(),
                sent.previousTerm(),
                sent.blocks().get(sent.blocks().size() - 1).lastIndex(),
                sent.blocks());
    }

    /** Replaces all faults with one jump of all clocks, in the middle of the fault-injection phase. */
    private static Scenario withClocksMoved(Scenario scenario, long ns) {
        FaultKind jump = new FaultKind() {
            @Override
            public String name() {
                return "clocks-jump";
            }

            @Override
            public List<Parameter> parameters() {
                return List.of();
            }

            @Override
            public boolean inject(World world, long[] numbers) {
                world.hosts().forEach(host -> host.jumpClock(ns));
                return true;
            }
        };
        return scenario.withFaults(List.of(new Fault(EVENTS / 2, jump)));
    }

    @Test
    void minimizedScenarioFileReproducesTheFailure(@TempDir Path directory) throws Exception {
        Setup setup = Setup.USUAL.withWrite(CanaryTest::forgetVotes);
        try (Quiet quiet = new Quiet()) {
            Scenario failing = Scenario.ofSeed(2, EVENTS);
            Throwable cause = Minimizer.failureOf(failing, setup);
            assertThat(cause).isNotNull();
            if (cause == null) {
                return;
            }
            String words = Replay.report(failing, cause, setup, directory, "the command");
            assertThat(words)
                    .contains("seed 2")
                    .contains("the command -Dsim.version=" + Scenario.VERSION + " -Dsim.seed=2")
                    .contains("the command -Dsim.scenario=");
            Scenario small = ScenarioFile.parse(Files.readString(directory.resolve("seed-2.txt")));
            assertThat(small.faults()).hasSizeLessThan(5);
            assertThat(Minimizer.sameFailure(cause, setup).test(small)).isTrue();
        }
    }
}
