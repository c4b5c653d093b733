package io.flotilla.engine.worker;

import io.flotilla.FlotillaException;
import io.flotilla.codec.HostMessage;
import io.flotilla.model.Membership;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.internal.Message;
import io.flotilla.raft.InitialState;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.request.GroupCallRequest;
import io.flotilla.snapshot.SnapshotMeter;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Group events that require the host to start or stop a replica. Called on the threads that run user code. */
public interface GroupEvents {
    /** A no-op implementation, for hosts that join no group. */
    GroupEvents NONE = new GroupEvents() {
        @Override
        public void onInvited(Invitation invitation) {}

        @Override
        public void onInstalling(ReplicaHandle handle, InitialState next, SnapshotMeter meter) {}

        @Override
        public void onRemoved(ReplicaKey key) {}
    };

    /** Called when a leader has invited this host to run a replica of its group. */
    void onInvited(Invitation invitation);

    /**
     * A received snapshot has durably replaced a replica's log, so its state machine must be closed and restored. The
     * host responds with {@link Control.Start} or {@link Control.NotRecovered}, unless the replica is stopping. Called
     * on a recovery thread, which may block.
     *
     * @param next the state of the log after the snapshot
     * @param meter receives the progress of the restore
     */
    void onInstalling(ReplicaHandle handle, InitialState next, SnapshotMeter meter);

    /** Called when the group has removed its local replica. The log is deleted, and the tombstone is durable. */
    void onRemoved(ReplicaKey key);

    /** Whether the application has a resolver, which is offered every invitation and deletes the state of replicas. */
    default boolean hasResolver() {
        return false;
    }

    /** How a group's local replica was created. */
    record Origin(long groupUid, @Nullable Membership initialMembers, boolean imported) {}

    /**
     * Returns the origin of the group's recorded replica; null if there is none. If the replica joined later, the
     * origin has no initial members. Called on the step worker.
     */
    default @Nullable Origin originOf(long groupId) {
        return null;
    }

    /** Runs {@code action} once the host has read its records: at once, or later on the thread that opens the host. */
    default void whenOpen(Runnable action) {
        action.run();
    }

    /** Describes this host's replicas of groups that a peer is about to bootstrap. Called on a step worker. */
    default List<HostMessage.BootstrapAnswer.Known> knownGroups(List<HostMessage.BootstrapQuery.Group> groups) {
        return List.of();
    }

    /** @param version changes whenever a replica is recorded or deleted */
    record RecordedGroups(long version, int count) {}

    /** Null until the host has read its records. Called on a step worker. */
    default @Nullable RecordedGroups recordedGroups() {
        return new RecordedGroups(0, 0);
    }

    /** The recorded groups of which that host is not known to be an initial member. Called on a step worker. */
    default List<Long> groupsBootstrappedWithout(String hostId) {
        return List.of();
    }

    /** Whether this host has deleted a replica of the group with that uid. Called on the step worker. */
    default boolean wasDeleted(long groupId, long groupUid) {
        return false;
    }

    /** Whether this host has a record or a tombstone of the group, or cannot tell yet. Called on the step worker. */
    default boolean isRecorded(long groupId) {
        return true;
    }

    /**
     * Reports that a peer that knew an earlier store of this host has accepted the current store. Called on the step
     * worker.
     */
    default void onStoreAccepted() {}

    /** Reports that an initial member is deleted while it waits for the others. Called on the step worker. */
    default void onBootstrapAbandoned(long groupId) {}

    /** Reports that a group's only initial member becomes active for the first time. Called on the step worker. */
    default void onBootstrappedAlone(long groupId) {}

    /** Reports that a replica becomes active. Called on the step worker. */
    default void onActivated() {}

    /** Whether no replica of this store is known to have been active, so that it may stand in for a lost one. */
    default boolean isStoreNew() {
        return false;
    }

    /** Whether a peer knows an earlier store of this host, which has not asked to join. */
    default boolean isRefusedAsWiped() {
        return false;
    }

    /**
     * Reports a removal notice or an invitation for a group whose replica has failed or is not running. Called on the
     * step worker.
     */
    default void onMessageForInactive(Message message) {}

    /**
     * Reports the destruction of a group that has no active replica here. The uid may be {@code ANY_UID}. Called on the
     * step worker.
     */
    default void onDestroyedWhileInactive(HostMessage.Destroyed group) {}

    /** Starts a group call for the local leader. Called on the step worker; must not block. */
    default <R extends @Nullable Object> CompletableFuture<R> onGroupCall(GroupCallRequest<R> request, long timeoutNs) {
        return CompletableFuture.failedFuture(new FlotillaException.NoLeader(request.groupId()));
    }

    /** Starts a call to a service of this host. Called on an apply thread. */
    default CompletableFuture<byte[]> onHostCall(String service, byte[] request) {
        return CompletableFuture.failedFuture(new FlotillaException.Unsupported("this host has no services"));
    }

    /** By host id, how many of this host's groups each host leads. Called on any thread. */
    default Map<String, Integer> leaderCounts() {
        return Map.of();
    }
}
