package io.flotilla.rsm;

import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.statemachine.managed.ManagedStateMachine;
import java.util.function.LongConsumer;

/**
 * Ensures that a state machine reads every command. Owned by the thread that applies entries.
 *
 * <p>An {@code update} that leaves commands unread fails, because they would otherwise be acknowledged. They cannot be
 * passed again, because an on-disk state machine may have stored the batch's last index. Some state machines never read
 * a batch, on any replica. So skipping is allowed until the replica's first call of {@code next}, and that call fails
 * if a batch was skipped before it.
 */
final class BatchReading {
    /** Whether a state machine of this replica has ever called {@code next}. */
    private boolean reads;
    /** The first index of the first batch that this instance has skipped; 0 for none. */
    private long skippedIndex;

    private LongConsumer recorder = unreadIndex -> {};

    void restore(boolean hasRead, LongConsumer newRecorder) {
        reads = hasRead;
        recorder = newRecorder;
    }

    void update(ManagedStateMachine machine, BlockCommands commands) throws Exception {
        if (skippedIndex != 0) {
            updateAfterSkip(machine, commands);
            return;
        }
        try {
            machine.update(commands);
        } catch (Throwable e) {
            // The command on which update threw is incomplete too.
            if ((reads || commands.hasBegun()) && (commands.isOnCommand() || commands.next())) {
                recordFailedBatch(machine, commands.index());
            }
            throw e;
        }
        boolean isFirstRead = !reads && commands.hasBegun();
        reads |= isFirstRead;
        if (!commands.next()) {
            if (isFirstRead) {
                recorder.accept(0);
            }
        } else if (reads) {
            recordFailedBatch(machine, commands.index());
            throw unread(commands.index(), "in a batch that ends at index " + commands.lastIndex());
        } else {
            skippedIndex = commands.index();
        }
    }

    /** Only an on-disk state can include a part of a failed batch, because no snapshot follows a failure. */
    private void recordFailedBatch(ManagedStateMachine machine, long unreadIndex) {
        recorder.accept(machine.kind() == StateMachineKind.ON_DISK ? unreadIndex : 0);
    }

    /** Withholds the commands, so that none is applied after the gap. */
    private void updateAfterSkip(ManagedStateMachine machine, BlockCommands commands) throws Exception {
        commands.withhold();
        try {
            machine.update(commands);
        } catch (Throwable e) {
            if (!commands.endWithholding()) {
                throw e;
            }
            throw unreadBeforeFirstRead();
        }
        if (commands.endWithholding()) {
            throw unreadBeforeFirstRead();
        }
    }

    private IllegalStateException unreadBeforeFirstRead() {
        recorder.accept(skippedIndex); // a snapshot of any kind may cover the skipped batches
        return unread(skippedIndex, "and has begun to read a later batch");
    }

    private static IllegalStateException unread(long index, String detail) {
        return new IllegalStateException("update returned before the command at index " + index + ", " + detail
                + "; call CommandBatch.next until it returns false");
    }
}
