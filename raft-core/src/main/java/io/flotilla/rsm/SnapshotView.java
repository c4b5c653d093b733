package io.flotilla.rsm;

import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.directory.Checkpoint;
import io.flotilla.statemachine.managed.ManagedStateMachine;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The state that {@code prepareSnapshot} has captured. State machines free it in {@code saveSnapshot}, so that call is
 * made exactly once, even if the snapshot is abandoned. The state machine stays open until the view is closed. Used by
 * one thread.
 */
public final class SnapshotView implements AutoCloseable {
    private static final OutputStream ABANDONED = new OutputStream() {
        @Override
        public void write(int value) throws IOException {
            throw new IOException("the snapshot was abandoned");
        }
    };

    private final ManagedStateMachine machine;
    private final @Nullable Object context;
    private final StopSignal stop;
    private final Runnable onClose;
    private boolean saved;

    SnapshotView(ManagedStateMachine machine, @Nullable Object context, StopSignal stop, Runnable onClose) {
        this.machine = machine;
        this.context = context;
        this.stop = stop;
        this.onClose = onClose;
    }

    /** Writes the state. Blocks; {@link ReplicaMachine#stopSaving} ends it early. Call it at most once. */
    public void save(OutputStream out, SnapshotFiles files) throws Exception {
        saved = true;
        machine.saveSnapshot(context, out, files, stop);
    }

    /** An alternative to {@link #save} for a directory state machine. The caller must finish the checkpoint. */
    public Checkpoint takeCheckpoint() {
        Checkpoint checkpoint = (Checkpoint) Objects.requireNonNull(context);
        saved = true;
        return checkpoint;
    }

    /** Gives the view back, if it was not saved, with a raised stop signal and a stream that fails. */
    @Override
    public void close() {
        try {
            if (!saved && machine.kind() != StateMachineKind.IN_MEMORY) {
                machine.saveSnapshot(context, ABANDONED, (id, file, metadata) -> {}, () -> true);
            }
        } catch (Exception e) {
            // the call is expected to fail, and the snapshot has already failed
        } finally {
            onClose.run();
        }
    }
}
