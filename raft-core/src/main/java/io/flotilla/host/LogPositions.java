package io.flotilla.host;

import io.flotilla.ClusterId;
import io.flotilla.LogPosition;
import io.flotilla.internal.ClusterGuard;
import io.flotilla.raft.Repair;
import io.flotilla.replica.ReplicaHandle;
import org.jspecify.annotations.Nullable;

/**
 * Names the history of a local replica, from data that every replica stores. A repair changes the range of the terms.
 * A restore changes the group's uid, unless it repeats another with the same deployment and members; servers then still
 * draw a new cluster id. Thread safe.
 *
 * <p>Users store the result, so the formula never changes.
 *
 * @param guard null if the host has no cluster id
 */
public record LogPositions(@Nullable ClusterGuard guard) {
    /** Returns a position in the replica's history; null if the replica is new, and does not know its history yet. */
    public @Nullable LogPosition at(ReplicaHandle replica, long nextIndex) {
        long term = replica.leader().term();
        if (term == 0) {
            return null;
        }
        ClusterId cluster = guard == null ? null : guard.id();
        long incarnation = replica.groupUid() ^ (cluster == null ? 0 : Long.parseUnsignedLong(cluster.base(), 16));
        return new LogPosition(nextIndex, incarnation == 0 ? 1 : incarnation, Repair.historyOf(term));
    }

    /** Whether a subscriber's position names another history than {@code current}. */
    public static boolean isReplaced(LogPosition from, LogPosition current) {
        return from.incarnation() != 0
                && (from.incarnation() != current.incarnation() || from.history() != current.history());
    }
}
