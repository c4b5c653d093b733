package io.flotilla.engine.worker;

import io.flotilla.codec.StoredRecord.RemovedRecord;
import io.flotilla.codec.StoredRecord.SnapshotRecord;
import io.flotilla.model.LogWrite;
import io.flotilla.raft.InitialState;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.spi.WriteBatch;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A control command from the host to a step worker. */
public sealed interface Control {
    /**
     * Take a replica. {@code bootstrap} is what its first start must make durable first, null on a restart; {@code waitFor} names the hosts
     * that must have pinned our store before the replica takes part. A {@code quarantine}d replica is taken to be visible, and takes no part.
     */
    record Start(
            ReplicaHandle handle,
            InitialState start,
            @Nullable LogWrite bootstrap,
            List<WriteBatch.RecordWrite> records,
            List<String> waitFor,
            @Nullable String quarantine)
            implements Control {}

    /** Tell the host when a group speaks to a replica that is not there: this host waits to become its member. */
    record Expect(long groupId) implements Control {}

    /** Let go of a replica; {@code done} gets what its protocol must be started with again, null if what it has in memory is not to be trusted. */
    record Stop(long groupId, CompletableFuture<@Nullable InitialState> done) implements Control {}

    /** The state machine of a replica that takes over a snapshot could not recover, for this reason. */
    record NotRecovered(ReplicaHandle handle, String reason) implements Control {}

    /** The last call has left the old state machine of a replica that installs a snapshot, so the install can go on. */
    record Released(ReplicaHandle handle) implements Control {}

    /** Make a small record durable; {@code durable} is completed on the step worker when it is. */
    record Save(WriteBatch.RecordWrite write, CompletableFuture<@Nullable Void> durable) implements Control {}

    /** Starts to drain. {@code done} gets the groups that no other voter can take over, or that are left at the timeout. */
    record Drain(long timeoutNs, CompletableFuture<List<Long>> done) implements Control {}

    /** Ends a drain. */
    record Undrain() implements Control {}

    /** The host did not act on an invitation, so the next one is reported again. */
    record Declined(long groupId) implements Control {}

    /** Deletes a stopped replica, and its snapshot file unless that is null. */
    record Delete(RemovedRecord replica, @Nullable SnapshotRecord snapshot, CompletableFuture<@Nullable Void> done)
            implements Control {}
}
