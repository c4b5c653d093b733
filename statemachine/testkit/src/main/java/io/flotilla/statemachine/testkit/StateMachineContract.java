package io.flotilla.statemachine.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.SnapshotAbortedException;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.statemachine.StoppedException;
import io.flotilla.statemachine.managed.ManagedStateMachine;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * JUnit tests that every state machine must pass. Extend this class and supply a factory, commands and queries.
 *
 * <pre>{@code
 * class CounterTest extends StateMachineContract {
 *     protected StateMachineFactory factory(Path directory) {
 *         return StateMachineFactory.inMemory((g, r) -> new Counter());
 *     }
 *     protected byte[] command(int number) { return new byte[] {(byte) number}; }
 *     protected Object query(int number) { return "count"; }
 * }
 * }</pre>
 */
public abstract class StateMachineContract {
    /** How many commands and queries each test uses: numbers are within {@code [0, COUNT)}. */
    protected static final int COUNT = 40;

    private static final long GROUP = 7;
    private static final long REPLICA = 2;

    /** The directory in which the state machines of one test store their data. */
    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit before each test
    Path root;

    /**
     * Returns a factory for state machines that keep any files in the existing {@code directory} and share no other
     * state.
     */
    protected abstract StateMachineFactory factory(Path directory) throws Exception;

    /** Returns a valid command that changes the result of some query. The same number must give the same bytes. */
    protected abstract byte[] command(int number);

    /** A query for {@code number}; its answer must have a meaningful {@code equals}, or be a byte array. */
    protected abstract Object query(int number);

    /**
     * Returns the disk on which an on-disk state machine is crashed. The default is {@link CrashDisk#processKill}.
     * Return {@link CrashDisk#powerFailure} to also find a missing fsync.
     *
     * @param scratch an empty directory
     */
    protected CrashDisk crashDisk(Path scratch) throws Exception {
        return CrashDisk.processKill(scratch);
    }

    /**
     * Returns commands that the state machine rejects. The default is an empty command and two of arbitrary bytes; add
     * one for each way in which {@code update} rejects a command.
     */
    protected List<byte[]> invalidCommands() {
        byte[] ones = new byte[64];
        Arrays.fill(ones, (byte) -1);
        return List.of(new byte[0], new byte[] {-1}, ones);
    }

    @Test
    void invalidCommandDoesNotEndItsBatch() throws Exception {
        int number = 0;
        for (byte[] invalid : invalidCommands()) {
            try (ManagedStateMachine machine = opened("invalid-" + number++)) {
                CommandList batch = new CommandList(1, List.of(command(0), invalid, command(1)));
                // An exception stops the replica, so unlike a return it loses no acknowledged command.
                if (catchThrowable(() -> machine.update(batch)) == null) {
                    assertReadToTheEnd(batch);
                }
            }
        }
    }

    @Test
    void sameCommandsGiveTheSameResultsAndAnswersOnEveryReplica() throws Exception {
        try (ManagedStateMachine left = opened("left");
                ManagedStateMachine right = opened("right")) {
            List<Result> leftResults = update(left, 1, COUNT);
            List<Result> rightResults = update(right, 1, COUNT);

            assertThat(rightResults).isEqualTo(leftResults);
            assertSameAnswers(right, left);
        }
    }

    @Test
    void boundariesOfBatchesDoNotMatter() throws Exception {
        try (ManagedStateMachine whole = opened("whole");
                ManagedStateMachine single = opened("single")) {
            List<Result> wholeResults = update(whole, 1, COUNT);
            List<Result> singleResults = new ArrayList<>();
            for (int i = 0; i < COUNT; i++) {
                singleResults.addAll(update(single, 1 + i, 1));
            }

            assertThat(singleResults).isEqualTo(wholeResults);
            assertSameAnswers(single, whole);
        }
    }

    @Test
    void commandsChangeQueryResults() throws Exception {
        try (ManagedStateMachine machine = opened("a");
                ManagedStateMachine untouched = opened("b")) {
            update(machine, 1, COUNT);

            assertThat(answers(machine)).isNotEqualTo(answers(untouched));
        }
    }

    @Test
    void lookupsChangeNothing() throws Exception {
        try (ManagedStateMachine asked = opened("asked");
                ManagedStateMachine unasked = opened("unasked")) {
            for (int i = 0; i < COUNT; i++) {
                update(asked, 1 + i, 1);
                answers(asked);
            }
            update(unasked, 1, COUNT);

            assertSameAnswers(asked, unasked);
        }
    }

    @Test
    void restoredSnapshotReplacesTheWholeState() throws Exception {
        try (ManagedStateMachine source = opened("source");
                ManagedStateMachine target = opened("target")) {
            update(source, 1, COUNT);
            update(target, 1, COUNT / 3);

            save(source, source.prepareSnapshot()).restore(target);

            assertSameAnswers(target, source);
            assertThat(update(target, COUNT + 1, COUNT / 2)).isEqualTo(update(source, COUNT + 1, COUNT / 2));
            assertSameAnswers(target, source);
        }
    }

    @Test
    void restoredEmptySnapshotClearsTheState() throws Exception {
        try (ManagedStateMachine source = opened("source");
                ManagedStateMachine target = opened("target")) {
            update(target, 1, COUNT);

            save(source, source.prepareSnapshot()).restore(target);

            assertSameAnswers(target, source);
        }
    }

    @Test
    void snapshotExcludesCommandsAppliedAfterItsPreparation() throws Exception {
        try (ManagedStateMachine source = opened("source");
                ManagedStateMachine target = opened("target");
                ManagedStateMachine twin = opened("twin")) {
            assumeThat(source.kind()).isNotEqualTo(StateMachineKind.IN_MEMORY);
            update(source, 1, COUNT / 2);
            update(twin, 1, COUNT / 2);
            Object context = source.prepareSnapshot();
            updateFrom(source, COUNT / 2, COUNT / 2);

            save(source, context).restore(target);

            assertSameAnswers(target, twin);
        }
    }

    @Test
    void stoppedSnapshotCompletesOrReportsTheStop() throws Exception {
        try (ManagedStateMachine machine = opened("a")) {
            update(machine, 1, COUNT);
            try {
                SavedSnapshot.of(machine, machine.prepareSnapshot(), root, () -> true);
            } catch (StoppedException | SnapshotAbortedException expected) {
                assertThat(expected).hasMessageMatching("(?s).+");
            }

            assertThat(update(machine, COUNT + 1, 1)).hasSize(1);
        }
    }

    @Test
    void lookupAfterCloseThrows() throws Exception {
        ManagedStateMachine machine = opened("a");
        update(machine, 1, COUNT);
        machine.close();

        assertThatThrownBy(() -> machine.lookup(query(0))).isInstanceOf(Exception.class);
        machine.close();
    }

    @Test
    void newStateMachineStartsAtIndexZero() throws Exception {
        try (ManagedStateMachine machine = factory(directory("a")).make(GROUP, REPLICA)) {
            assertThat(machine.open(() -> false)).isZero();
        }
    }

    @Test
    void syncedStateSurvivesReopening() throws Exception {
        try (ManagedStateMachine twin = opened("twin")) {
            assumeThat(twin.kind()).isEqualTo(StateMachineKind.ON_DISK);
            update(twin, 1, COUNT);
            try (ManagedStateMachine machine = opened("a")) {
                update(machine, 1, COUNT);
                machine.sync();
            }

            try (ManagedStateMachine reopened = factory(directory("a")).make(GROUP, REPLICA)) {
                assertThat(reopened.open(() -> false)).isEqualTo(COUNT);
                assertSameAnswers(reopened, twin);
            }
        }
    }

    @Test
    void unsyncedStateMatchesItsReportedIndexAfterReopening() throws Exception {
        try (ManagedStateMachine twin = opened("twin")) {
            assumeThat(twin.kind()).isEqualTo(StateMachineKind.ON_DISK);
            update(twin, 1, COUNT);
            try (ManagedStateMachine machine = opened("a")) {
                update(machine, 1, COUNT / 2);
                machine.sync();
                updateFrom(machine, COUNT / 2, COUNT - COUNT / 2);
            }

            try (ManagedStateMachine reopened = factory(directory("a")).make(GROUP, REPLICA)) {
                int applied = Math.toIntExact(reopened.open(() -> false));
                assertThat(applied).isBetween(COUNT / 2, COUNT);
                if (applied < COUNT) {
                    updateFrom(reopened, applied, COUNT - applied);
                }
                assertSameAnswers(reopened, twin);
            }
        }
    }

    @Test
    void indexOfARestoredSnapshotSurvivesReopening() throws Exception {
        try (ManagedStateMachine source = opened("source")) {
            assumeThat(source.kind()).isEqualTo(StateMachineKind.ON_DISK);
            update(source, 1, COUNT);
            try (ManagedStateMachine target = opened("target")) {
                save(source, source.prepareSnapshot()).restore(target);
            }

            try (ManagedStateMachine reopened = factory(directory("target")).make(GROUP, REPLICA)) {
                assertThat(reopened.open(() -> false)).isEqualTo(COUNT);
                assertSameAnswers(reopened, source);
            }
        }
    }

    @Test
    void syncedCommandsSurviveACrash() throws Exception {
        assertSurvivesCrash(machine -> {
            update(machine, 1, COUNT / 2);
            machine.sync();
            return COUNT / 2;
        });
    }

    @Test
    void crashLeavesAPrefixThatIncludesTheReportedDurableIndex() throws Exception {
        assertSurvivesCrash(machine -> {
            update(machine, 1, COUNT / 2);
            machine.sync();
            updateFrom(machine, COUNT / 2, COUNT / 2);
            return Math.max(COUNT / 2, machine.durableIndex());
        });
    }

    @Test
    void restoredSnapshotSurvivesACrash() throws Exception {
        assertSurvivesCrash(machine -> {
            try (ManagedStateMachine source = opened("source")) {
                update(source, 1, COUNT);
                save(source, source.prepareSnapshot()).restore(machine);
            }
            return COUNT;
        });
    }

    private interface BeforeCrash {
        /** Returns the index that must survive. */
        long run(ManagedStateMachine machine) throws Exception;
    }

    private void assertSurvivesCrash(BeforeCrash work) throws Exception {
        try (ManagedStateMachine twin = opened("twin")) {
            assumeThat(twin.kind()).isEqualTo(StateMachineKind.ON_DISK);
            try (CrashDisk disk = crashDisk(directory("crash"));
                    ManagedStateMachine machine = factory(disk.directory()).make(GROUP, REPLICA)) {
                machine.open(() -> false);
                long durable = work.run(machine);
                try (ManagedStateMachine reopened = factory(disk.crash()).make(GROUP, REPLICA)) {
                    long applied = reopened.open(() -> false);
                    assertThat(applied).as("the applied index after a crash").isBetween(durable, (long) COUNT);
                    update(twin, 1, (int) applied);
                    assertSameAnswers(reopened, twin);
                }
            }
        }
    }

    private ManagedStateMachine opened(String name) throws Exception {
        ManagedStateMachine machine = factory(directory(name)).make(GROUP, REPLICA);
        machine.open(() -> false);
        return machine;
    }

    private Path directory(String name) throws Exception {
        return Files.createDirectories(root.resolve(name));
    }

    /** Applies the commands from number 0 on, the first at {@code firstIndex}. */
    private List<Result> update(ManagedStateMachine machine, long firstIndex, int count) throws Exception {
        return apply(machine, firstIndex, Math.toIntExact((firstIndex - 1) % COUNT), count);
    }

    /** Applies the commands from {@code firstNumber} on at the indexes that follow their numbers. */
    private void updateFrom(ManagedStateMachine machine, int firstNumber, int count) throws Exception {
        apply(machine, firstNumber + 1L, firstNumber, count);
    }

    private List<Result> apply(ManagedStateMachine machine, long firstIndex, int firstNumber, int count)
            throws Exception {
        List<byte[]> payloads = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            payloads.add(command((firstNumber + i) % COUNT));
        }
        CommandList batch = new CommandList(firstIndex, payloads);
        machine.update(batch);
        assertReadToTheEnd(batch);
        return batch.results();
    }

    private static void assertReadToTheEnd(CommandList batch) {
        assertThat(batch.isLeftEarly())
                .as("update returned before the end of its batch; call next() until it returns false")
                .isFalse();
    }

    private void assertSameAnswers(ManagedStateMachine actual, ManagedStateMachine expected) throws Exception {
        assertThat(answers(actual)).isEqualTo(answers(expected));
    }

    private List<@Nullable Object> answers(ManagedStateMachine machine) throws Exception {
        List<@Nullable Object> answers = new ArrayList<>();
        for (int i = 0; i < COUNT; i++) {
            Object answer = machine.lookup(query(i));
            answers.add(
                    answer instanceof byte[] bytes ? java.util.HexFormat.of().formatHex(bytes) : answer);
        }
        return answers;
    }

    private SavedSnapshot save(ManagedStateMachine machine, @Nullable Object context) throws Exception {
        return SavedSnapshot.of(machine, context, root, () -> false);
    }
}
