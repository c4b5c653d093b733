package io.flotilla.replica;

import io.flotilla.request.SnapshotRequest;
import io.flotilla.rsm.ReplicaMachine;
import io.flotilla.snapshot.SnapshotHeader;
import io.flotilla.snapshot.SnapshotSaver;
import io.flotilla.spi.SnapshotStorage;
import io.flotilla.statemachine.StateMachineKind;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes one snapshot of a state machine to a durable file. The step worker creates it, and a snapshot thread owns it
 * while it runs.
 */
public final class SnapshotTask {
    private final Replica replica;
    private final SnapshotHeader header;
    private final String nameSuffix;
    private final SnapshotSaver saver;
    /** The bytes of log that the replica had applied when the snapshot began. */
    final long appliedBytes;
    /** The requests that wait for this snapshot. Always owned by the step worker. */
    final List<SnapshotRequest> callers;

    private long length;
    private @Nullable Throwable failure;

    SnapshotTask(
            Replica replica,
            SnapshotHeader header,
            String nameSuffix,
            SnapshotStorage storage,
            long appliedBytes,
            List<SnapshotRequest> callers) {
        this.replica = replica;
        this.header = header;
        this.nameSuffix = nameSuffix;
        this.saver = new SnapshotSaver(storage);
        this.appliedBytes = appliedBytes;
        this.callers = callers;
    }

    public Replica replica() {
        return replica;
    }

    public SnapshotHeader header() {
        return header;
    }

    /** The name of the file. */
    public String name() {
        return header.groupId() + "-" + replica.key().replicaId() + "-" + header.index() + nameSuffix;
    }

    /**
     * Takes the snapshot. Blocks; runs user code.
     *
     * @param onCaptured called as soon as updates may continue; not called for an {@code IN_MEMORY} state machine,
     *     which must wait for the end
     */
    public void run(Runnable onCaptured) {
        ReplicaMachine machine = replica.handle().machine();
        try {
            Object context = machine.prepareSnapshot();
            if (machine.kind() != StateMachineKind.IN_MEMORY) {
                onCaptured.run();
            }
            length = saver.save(name(), header, (out, files) -> machine.saveSnapshot(context, out, files));
        } catch (Throwable e) { // an exception in user code fails the replica, not the thread
            failure = e;
        }
    }

    /** Bytes written so far. Thread safe. */
    public long written() {
        return saver.written();
    }

    /** Length of the file in bytes. */
    public long length() {
        return length;
    }

    public long checksum() {
        return saver.checksum();
    }

    /** Why the snapshot failed; null if it succeeded. */
    public @Nullable Throwable failure() {
        return failure;
    }
}
