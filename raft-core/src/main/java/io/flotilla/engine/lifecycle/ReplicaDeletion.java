package io.flotilla.engine.lifecycle;

import io.flotilla.FlotillaException;
import io.flotilla.codec.HostMessage;
import io.flotilla.codec.RecordCodec;
import io.flotilla.codec.StoredRecord.RemovedRecord;
import io.flotilla.codec.StoredRecord.SnapshotRecord;
import io.flotilla.engine.identity.DestroyedGroups;
import io.flotilla.engine.identity.RecordKeys;
import io.flotilla.engine.log.PendingWrites;
import io.flotilla.engine.runtime.CallbackExecutor;
import io.flotilla.engine.snapshot.SnapshotScheduler;
import io.flotilla.engine.worker.Control;
import io.flotilla.engine.worker.GroupEvents;
import io.flotilla.engine.worker.Outbound;
import io.flotilla.model.Membership;
import io.flotilla.model.ReplicaKey;
import io.flotilla.replica.Replica;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.spi.WriteBatch.RecordWrite;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Replaces replicas by tombstones, and tells peers about destroyed groups. Owned by the step worker. */
public final class ReplicaDeletion {
    private final PendingWrites writes;
    private final SnapshotScheduler snapshotScheduler;
    private final Outbound outbound;
    private final CallbackExecutor callbacks;
    private final DestroyedGroups destroyed;
    private final GroupEvents events;
    private final List<CompletableFuture<?>> inFlight = new ArrayList<>(0);
    private @Nullable FlotillaException failure;

    public ReplicaDeletion(
            PendingWrites writes,
            SnapshotScheduler snapshotScheduler,
            Outbound outbound,
            CallbackExecutor callbacks,
            DestroyedGroups destroyed,
            GroupEvents events) {
        this.writes = writes;
        this.snapshotScheduler = snapshotScheduler;
        this.outbound = outbound;
        this.callbacks = callbacks;
        this.destroyed = destroyed;
        this.events = events;
    }

    /** Deletes a running replica that was removed from its group, or whose group was destroyed. */
    public void onRemoved(Replica replica) {
        onRemoved(replica.handle(), replica.raft().membership());
    }

    /** As {@link #onRemoved(Replica)}, but also works for a replica that was never active. */
    void onRemoved(ReplicaHandle handle, Membership membership) {
        ReplicaKey key = handle.key();
        if (handle.isDestroyed()) {
            destroyed.add(key.groupId(), handle.groupUid());
            membership.all().forEach((id, host) -> {
                if (id != key.replicaId()) {
                    answerIfDestroyed(key.groupId(), host);
                }
            });
        }
        RemovedRecord tombstone = new RemovedRecord(key.groupId(), key.replicaId(), handle.groupUid());
        // No earlier write of the replica may land after its deletion.
        writes.whenAllDurable(() -> delete(tombstone, handle.snapshot(), () -> events.onRemoved(key)));
    }

    /** Deletes a stopped replica. */
    public void delete(Control.Delete command) {
        inFlight.removeIf(CompletableFuture::isDone);
        inFlight.add(command.done());
        if (failure != null) {
            fail(failure);
            return;
        }
        writes.whenAllDurable(() -> delete(
                command.replica(), command.snapshot(), () -> command.done().complete(null)));
    }

    private void delete(RemovedRecord tombstone, @Nullable SnapshotRecord snapshot, Runnable whenDurable) {
        long groupId = tombstone.groupId();
        byte[] bytes = RecordCodec.encode(tombstone);
        writes.add(new RecordWrite(RecordKeys.removedKey(groupId), bytes));
        if (destroyed.contains(groupId)) {
            writes.add(new RecordWrite(RecordKeys.destroyedKey(groupId), bytes));
        }
        if (events.hasResolver()) {
            writes.add(new RecordWrite(RecordKeys.cleanupKey(groupId), bytes));
        }
        RecordKeys.replicaKeys(groupId).forEach(key -> writes.add(new RecordWrite(key, null)));
        writes.remove(new ReplicaKey(groupId, tombstone.replicaId()));
        writes.whenDurable(() -> {
            if (snapshot != null) {
                snapshotScheduler.delete(snapshot.name());
            }
            callbacks.run(whenDurable);
        });
    }

    /** If the group was destroyed, tells the given host and returns true. */
    public boolean answerIfDestroyed(long groupId, String host) {
        long groupUid = destroyed.uidOf(groupId);
        if (groupUid != 0) {
            outbound.send(host, new HostMessage.Destroyed(groupId, groupUid));
        }
        return groupUid != 0;
    }

    /** Fails the pending deletions, because the log store has failed. */
    public void fail(FlotillaException cause) {
        failure = cause;
        inFlight.forEach(done -> callbacks.run(() -> done.completeExceptionally(cause)));
        inFlight.clear();
    }
}
