package io.flotilla.rsm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.flotilla.FlotillaException;
import io.flotilla.ProposalResult;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.internal.EntryBlockBuilder;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.PackedBlocks;
import io.flotilla.model.internal.RunCommands;
import io.flotilla.model.internal.SessionEntry;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.testkit.NoSnapshots;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import org.jspecify.annotations.Nullable;

/** A replica applies the runs of one session, and answers as if each command had come alone. */
class RunProperties {
    private static final long UID = 7;

    private enum Action {
        APPEND,
        /** The run never reaches the log. */
        LOSE,
        /** Recent commands come again, together with new ones. */
        REPEAT,
        /** As {@link #REPEAT}, but as single commands. */
        SPLIT,
        /** Another replica goes on from a snapshot, without the cached results. */
        SNAPSHOT,
        EXPIRE
    }

    private enum Mistake {
        NONE,
        LAST_COMMAND_RUNS_TWICE,
        SPLIT_SWAPS_RESULTS
    }

    /** @param form its bits choose the block's codec and timestamp, results with data, and where a task ends */
    private record Step(Action action, int count, int repeated, int form) {
        boolean has(int bit) {
            return (form >> bit & 1) == 1;
        }
    }

    @Provide
    Arbitrary<List<Step>> steps() {
        return Combinators.combine(
                        Arbitraries.of(Action.class),
                        Arbitraries.integers().between(2, 60),
                        Arbitraries.integers().between(1, 80),
                        Arbitraries.integers().between(0, 1023))
                .as(Step::new)
                .list()
                .ofMaxSize(12);
    }

    @Property(tries = 300)
    void eachCommandRunsOnceAndGetsItsOwnResult(@ForAll("steps") List<Step> steps) throws Exception {
        new Replay(Mistake.NONE).run(steps);
    }

    @Example
    void plantedMistakesAreFound() {
        for (Mistake mistake : List.of(Mistake.LAST_COMMAND_RUNS_TWICE, Mistake.SPLIT_SWAPS_RESULTS)) {
            assertThat(steps().sampleStream()
                            .limit(300)
                            .anyMatch(steps ->
                                    catchThrowable(() -> new Replay(mistake).run(steps)) instanceof AssertionError))
                    .as("%s", mistake)
                    .isTrue();
        }
    }

    /** A command holds its sequence number, and returns that; a longer one also returns itself. */
    private static final class Replay implements NoSnapshots.InMemory, ReplicaMachine.Results {
        private final Mistake mistake;
        private final List<Long> executed = new ArrayList<>();
        private final Map<Long, String> answers = new TreeMap<>();
        /** By sequence number: the index at which the model has run the command. */
        private final Map<Long, Long> ranAt = new TreeMap<>();

        private ReplicaMachine machine;
        private long nextSequence = 1;
        private long cachedFrom;
        private boolean isExpired;

        Replay(Mistake mistake) throws Exception {
            this.mistake = mistake;
            this.machine = newMachine(0);
        }

        private ReplicaMachine newMachine(long index) throws Exception {
            return new ReplicaMachine(
                    StateMachineFactory.inMemory((_, _) -> this).make(1, 1), index);
        }

        void run(List<Step> steps) throws Exception {
            control(SessionEntry.OPEN);
            for (Step step : steps) {
                switch (step.action) {
                    case APPEND -> append(step, nextSequence);
                    case LOSE -> nextSequence += step.count;
                    case REPEAT, SPLIT -> append(step, Math.max(1, nextSequence - step.repeated));
                    case SNAPSHOT -> {
                        byte[] sessions = machine.encodeSessions();
                        cachedFrom = machine.appliedIndex();
                        machine = newMachine(cachedFrom);
                        machine.restoreSessions(new SessionTable(sessions), cachedFrom);
                    }
                    case EXPIRE -> {
                        control(SessionEntry.CLOSE);
                        isExpired = true;
                    }
                }
            }
        }

        private void control(byte operation) throws Exception {
            long index = machine.appliedIndex() + 1;
            byte[] entry = SessionEntry.encode(operation, 1, 9, new byte[0]);
            machine.apply(
                    List.of(EntryBlockBuilder.single(EntryKind.SESSION, entry, index, 1, UID)), index, index + 1, null);
        }

        private void append(Step step, long first) throws Exception {
            byte[] head = SessionEntry.encode(SessionEntry.COMMAND, 1, 9, command(first, step));
            SessionEntry.putSequence(head, 0, first, 1);
            RunCommands run = RunCommands.startingWith(head, step.has(0) ? 13 * step.count : 0);
            for (int i = 1; i < step.count; i++) {
                run.add(command(first + i, step));
            }
            long low = machine.appliedIndex() + 1;
            long high = low + step.count;
            long cut = low + (step.form >> 5) % step.count;
            EntryBlock block = blockOf(run, step, low);
            executed.clear();
            answers.clear();
            if (cut > low) {
                machine.apply(List.of(block), low, cut, this);
            }
            machine.apply(List.of(step.has(4) ? block.slice(cut, high, UID) : block), cut, high, this);
            compareWithModel(first, low, step.count);
            nextSequence = Math.max(nextSequence, first + step.count);
        }

        private static byte[] command(long sequence, Step step) {
            return ByteBuffer.allocate(step.has(1) && sequence % 5 == 0 ? 9 : 8)
                    .putLong(sequence)
                    .array();
        }

        /** Returns the block as a follower would apply it. */
        private EntryBlock blockOf(RunCommands run, Step step, long low) {
            EntryBlock block =
                    step.action == Action.APPEND && step.has(0) ? PackedBlocks.tryAdopt(run, low, 1, UID) : null;
            if (block == null) {
                List<byte[]> entries = new ArrayList<>(run.entries(0, run.count()));
                boolean isPlanted = plantIn(entries, step.action);
                boolean packs = step.has(2) && !isPlanted;
                var writer = PackedBlocks.Writer.of(run.count(), run.entriesLength(), packs, step.has(0) ? 5 : -1);
                if (step.action == Action.SPLIT || isPlanted) {
                    entries.forEach(entry -> writer.add(entry, 0));
                } else {
                    writer.add(run);
                }
                block = writer.finish(low, 1, UID);
            }
            block = step.has(3) ? block.compress(UID) : block;
            return EntryBlock.parse(block.bytes(), block.offset(), block.length(), UID)
                    .withoutLz4();
        }

        private boolean plantIn(List<byte[]> entries, Action action) {
            if (mistake == Mistake.LAST_COMMAND_RUNS_TWICE
                    && action == Action.REPEAT
                    && ranAt.containsKey(SessionEntry.sequence(entries.getLast(), 0))) {
                SessionEntry.putSequence(entries.getLast(), 0, nextSequence, 1);
                return true;
            } else if (mistake == Mistake.SPLIT_SWAPS_RESULTS && action == Action.SPLIT) {
                Collections.swap(entries, 0, 1);
                return true;
            }
            return false;
        }

        private void compareWithModel(long first, long low, int count) {
            List<Long> expected = new ArrayList<>();
            for (int i = 0; i < count; i++) {
                long sequence = first + i;
                Long earlier = isExpired ? null : ranAt.putIfAbsent(sequence, low + i);
                String answer = isExpired
                        ? "SessionExpired"
                        : earlier == null
                                ? "ran " + sequence
                                : earlier <= cachedFrom ? "ResultUnavailable" : sequence + " at " + earlier;
                assertThat(answers.get(low + i)).as("command %d", sequence).isEqualTo(answer);
                if (!isExpired && earlier == null) {
                    expected.add(sequence);
                }
            }
            assertThat(executed).isEqualTo(expected);
        }

        @Override
        public Result update(Command command) {
            byte[] bytes = command.copyBytes();
            executed.add(ByteBuffer.wrap(bytes).getLong());
            return bytes.length == Long.BYTES ? Result.of(executed.getLast()) : new Result(executed.getLast(), bytes);
        }

        @Override
        public Object lookup(Object query) {
            return executed;
        }

        @Override
        public void onResult(long index, long value, byte @Nullable [] data) {
            assertThat(data == null ? value : ByteBuffer.wrap(data).getLong()).isEqualTo(value);
            answers.put(index, "ran " + value);
        }

        @Override
        public void onSkipped(long index, @Nullable ProposalResult first, @Nullable FlotillaException failure) {
            answers.put(
                    index,
                    first != null
                            ? first.value() + " at " + first.index()
                            : failure != null ? failure.getClass().getSimpleName() : "none");
        }
    }
}
