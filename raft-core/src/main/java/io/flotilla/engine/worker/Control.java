package io.flotilla.engine.worker;

import io.flotilla.codec.StoredRecord.RemovedRecord;
import io.flotilla.codec.StoredRecord.SnapshotRecord;
import io.flotilla.model.LogWrite;
import io.flotilla.raft.InitialState;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.request.ReadRequest;
import io.flotilla.rsm.ReplicaMachine;
import io.flotilla.spi.LogSize;
import io.flotilla.spi.WriteBatch;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A control command from the host to a step worker. */
public sealed interface Control {
    /**
     * Starts a replica.
     *
     * @param bootstrap the write that a first start makes durable before anything else; null on a restart
     * @param waitFor the hosts that must persist this host's store incarnation before the replica becomes active
     * @param logSize the size of the stored log that is not replayed, which is all of it for a replica without a state
     *     machine; null if it is unknown
     * @param quarantine if not null, the replica is visible but stays disabled, for this reason
     */
    record Start(
            ReplicaHandle handle,
            InitialState start,
            @Nullable LogWrite bootstrap,
            List<WriteBatch.RecordWrite> records,
            List<String> waitFor,
            @Nullable LogSize logSize,
            @Nullable String quarantine)
            implements Control {
        public long groupId() {
            return handle.config().groupId();
        }
    }

    /** Marks a group that this host waits to join, so that an invitation to the group is reported to the host. */
    record Expect(long groupId) implements Control {}

    /** Stops a replica. {@code done} gets the state to restart from; null if the state in memory cannot be trusted. */
    record Stop(long groupId, CompletableFuture<@Nullable InitialState> done) implements Control {}

    /** Reports that a state machine failed to restore a received snapshot, and whether the file is to blame. */
    record NotRecovered(ReplicaHandle handle, String reason, boolean damaged) implements Control {}

    /**
     * Reports that the old state machine of a replica has no more calls in progress, so the snapshot install can
     * continue.
     */
    record Released(ReplicaHandle handle) implements Control {}

    /**
     * Writes a metadata record, or only waits for earlier writes if it is null. {@code durable} is completed on the
     * step worker.
     */
    record Save(WriteBatch.@Nullable RecordWrite write, CompletableFuture<@Nullable Void> durable) implements Control {}

    /**
     * Starts to move leaderships to other hosts. {@code done} gets the groups still led here, because no other voter
     * could take over or the timeout expired.
     */
    record Drain(long timeoutNs, LeaderCounts counts, CompletableFuture<List<Long>> done) implements Control {}

    /** Stores the group clocks before the host closes. {@code durable} is completed on the step worker. */
    record SaveClocks(CompletableFuture<@Nullable Void> durable) implements Control {}

    /** Reports that a replica's state was found damaged, or sound again. */
    record DamageChanged(ReplicaHandle handle) implements Control {}

    /** The application has asked that a replica should not lead. */
    record LeadershipDeclined(ReplicaHandle handle) implements Control {}

    /** Reports that a subscriber has begun to wait for a replica, which must then not defer its apply. */
    record Subscribed(long groupId) implements Control {}

    /** Returns a read whose lookup has signalled "not yet" to its replica, which may have stopped since. */
    record Wait(ReplicaMachine machine, ReadRequest read) implements Control {}

    /** Ends a drain. */
    record Undrain() implements Control {}

    /** The host did not act on an invitation, so the next invitation is reported again. */
    record Declined(long groupId) implements Control {}

    /** Deletes a stopped replica, and its snapshot file unless that is null. */
    record Delete(RemovedRecord replica, @Nullable SnapshotRecord snapshot, CompletableFuture<@Nullable Void> done)
            implements Control {}
}
