package io.flotilla.internal;

import io.flotilla.ClusterId;
import io.flotilla.FlotillaException;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a host apart from other clusters of the same deployment. {@code ClusterServer} supplies one. Its methods are
 * called on the engine's threads, also concurrently, and must neither throw nor block.
 */
public interface ClusterGuard {
    /**
     * A host that has sent its handshake.
     *
     * @param cluster its cluster's id; null if it has none
     * @param hasGroups whether its log store has ever had a replica
     * @param knownStore whether this host has accepted that log store before
     * @param guarded whether it has a guard too, and so can store an id
     * @param hasMetCopy whether its recovery plan names this host as a survivor, and it has seen this host's log store
     *     at a position that the store has never had
     * @param runsTwice whether this host is connected to a host with the same id and log store, but with another
     *     cluster id. That connection may have broken unnoticed
     */
    record Peer(
            String hostId,
            @Nullable ClusterId cluster,
            boolean hasGroups,
            boolean knownStore,
            boolean guarded,
            boolean hasMetCopy,
            boolean runsTwice) {}

    /** Returns the id for this host's handshakes, which must be durable; null if there is none yet. */
    @Nullable
    ClusterId id();

    /** Whether this host belongs to no cluster yet. A client that knows its cluster then sends it no calls. */
    boolean isUnassigned();

    /**
     * Whether the recovery plan that has created the {@link #id} names this peer as a survivor; false if that is
     * unknown. The peer gets the answer with each handshake.
     */
    default boolean isSurvivor(String hostId) {
        return false;
    }

    /**
     * Decides on a peer before the host records anything about it, and again when {@link #id} has changed.
     *
     * @param ownGroups whether this host's log store has ever had a replica. If not, no group can be delayed, and the
     *     method may block to store the peer's id
     * @return why the peer is refused, with the remedy; null to accept it
     */
    @Nullable
    String admit(Peer peer, boolean ownGroups);

    /**
     * Called when a peer has refused this host's handshake because of its deployment or its cluster. The method may
     * block to store a {@link #failure}, because that stops all groups anyway. So may {@link #admit}.
     *
     * @param text the peer's reason, as its {@link #admit} has returned it
     * @param ownGroups as for {@link #admit}
     */
    default void onRefused(String hostId, String text, boolean ownGroups) {}

    /**
     * Returns why this host must serve nothing, with the remedy; null while it may serve. From the first such answer
     * until it is closed, the host is disabled, and exchanges no message with its peers.
     */
    default @Nullable String failure() {
        return null;
    }

    /**
     * Checks the log store, before the host contacts a peer. Called once, on the thread that opens the host. May block.
     *
     * @param storeIncarnation the random id of its log store
     * @throws FlotillaException.BadDirectory if the host must not run on this store
     */
    default void checkStore(long storeIncarnation) {}

    /** Whether {@code Groups.startAll} and placement may start a recorded replica. Otherwise it stays stopped. */
    boolean mayStart(long groupId, long replicaId);

    /**
     * Sets the callback that the guard must run after each change of {@link #id} or {@link #failure}. Called once, as
     * the host opens.
     */
    void setListener(Runnable onChange);
}
