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
 * One snapshot of a replica's machine on its way to a durable file. Made by the step worker, owned by a snapshot thread from hand-over to report, and by the
 * step worker again from then on.
 */
public final class SnapshotTask {
    private final Replica replica;
    private final SnapshotHeader header;
    private final SnapshotSaver saver;
    /** Bytes of log that the replica had applied. */
    final long appliedBytes;
    /** Who waits for it; of the step worker all the time. */
    final List<SnapshotRequest> callers;

    private long length;
    private @Nullable Throwable failure;

    SnapshotTask(
            Replica replica,
            SnapshotHeader header,
            SnapshotStorage storage,
            long appliedBytes,
            List<SnapshotRequest> callers) {
        this.replica = replica;
        this.header = header;
        this.saver = new SnapshotSaver(storage);
        this.appliedBytes = appliedBytes;
        this.callers = callers;
    }

    /** Whose machine is saved. */
    public Replica replica() {
        return replica;
    }

    /** What is saved. */
    public SnapshotHeader header() {
        return header;
    }

    /** Name of the file. No other snapshot of this replica is of this index. */
    public String name() {
        return header.groupId() + "-" + replica.key().replicaId() + "-" + header.index();
    }

    /**
     * Saves the machine. Blocks; runs user code.
     *
     * @param onCaptured told as soon as updates may go on beside the rest, which a machine {@code IN_MEMORY} does not allow before the end
     */
    public void run(Runnable onCaptured) {
        ReplicaMachine machine = replica.handle().machine();
        try {
            Object context = machine.prepareSnapshot();
            if (machine.kind() != StateMachineKind.IN_MEMORY) {
                onCaptured.run();
            }
            length = saver.save(name(), header, (out, files) -> machine.saveSnapshot(context, out, files));
        } catch (Throwable e) { // whatever user code throws fails its replica, and no thread of the host
            failure = e;
        }
    }

    /** Bytes written so far. Any thread. */
    public long written() {
        return saver.written();
    }

    /** Length of the file in bytes. */
    public long length() {
        return length;
    }

    /** Checksum of the file. */
    public long checksum() {
        return saver.checksum();
    }

    /** Why there is no file; null when there is one. */
    public @Nullable Throwable failure() {
        return failure;
    }
}
