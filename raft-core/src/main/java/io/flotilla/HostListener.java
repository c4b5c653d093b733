package io.flotilla;

import io.flotilla.model.MembershipEntry;

/**
 * Receives a host's state changes; see {@link io.flotilla.config.NodeHostConfig.Builder#listener}.
 *
 * <p>A dedicated thread polls the host a few times a second and calls the listener, so a slow listener never delays the
 * engine. A change that is undone between two polls is not reported, but the latest state always is. Exceptions thrown
 * by the listener are logged.
 */
public interface HostListener {
    /**
     * Called when the local replica sees a different leader, or the same leader in a newer term.
     * {@link LeaderInfo#isKnown} is false if it knows no leader.
     */
    default void onLeaderChanged(LeaderInfo leader) {}

    /** Called each time a replica becomes ready: it is active and knows a leader. */
    default void onReplicaReady(long groupId, long replicaId) {}

    /** Called when a failure disables a replica; see {@link Groups#resume}. */
    default void onReplicaFailed(long groupId, long replicaId, String reason) {}

    /** Called when the local replica has been removed from its group. */
    default void onReplicaRemoved(long groupId, long replicaId) {}

    /** Called when a group that had a replica on this host was destroyed. */
    default void onGroupDestroyed(long groupId) {}

    /** Called when a replica becomes active, and whenever it learns of a newer committed membership. */
    default void onMembershipChanged(long groupId, MembershipEntry membership) {}

    /**
     * Called when a replica has a new snapshot: taken locally, installed from another member, or found at its start.
     */
    default void onSnapshot(SnapshotInfo snapshot) {}

    /**
     * Called when a replica's log was compacted, or is found compacted when the replica starts. The log now starts at
     * {@code firstIndex}.
     */
    default void onLogCompacted(long groupId, long firstIndex) {}

    /** Called when a connection to another host is established. */
    default void onConnected(String hostId) {}

    /** Called when a connection to another host is lost or cannot be established. */
    default void onDisconnected(String hostId, String reason) {}

    /** Called when the log store's disk is full. Proposals are rejected until there is free space. */
    default void onStoreFull() {}

    /** Called when the log store has free space again. */
    default void onStoreHasSpace() {}
}
