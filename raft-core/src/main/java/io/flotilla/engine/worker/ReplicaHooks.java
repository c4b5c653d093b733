package io.flotilla.engine.worker;

import io.flotilla.model.Membership;
import io.flotilla.replica.Replica;
import io.flotilla.request.Request;

/** The calls by which {@link ActiveReplicas} and its parts reach hibernation, liveness and the pacing of elections. */
public interface ReplicaHooks {
    /** Never suspends a replica. */
    ReplicaHooks NONE = new ReplicaHooks() {};

    /** Called when a suspended replica is about to get an input. */
    default void wake(Replica replica) {}

    /**
     * Called before a request reaches a replica. Returns false if the request must wait, because the group's election
     * is queued.
     */
    default boolean onRequest(Replica replica, Request request) {
        return true;
    }

    /** Returns whether a replica may start its election now. If not, the replica is suspended until its turn. */
    default boolean tryAcquireElectionSlot(Replica replica) {
        return true;
    }

    /** Called when a replica has become active. */
    default void onStarted(Replica replica) {}

    /** Follows {@link #onStarted} for a replica that has run before, and starts no election at once. */
    default void onRestarted(Replica replica) {}

    /**
     * Called when a member that gets no heartbeats, because it relies on pulses, has not answered its leader for a
     * while.
     */
    default void onUnanswered(Replica leader) {}

    /**
     * Whether a leader may delay its next heartbeat round, because the previous round may still be queued on the way
     * to its members.
     */
    default boolean mayDelayRound(Replica leader) {
        return false;
    }

    /**
     * Called when the member on that host has reported that it knows no leader. The leader must wait for its response.
     */
    default void onLeaderlessMember(Replica leader, String host) {}

    /** Called when a leader is about to send heartbeats. */
    default void onHeartbeat(Replica leader) {}

    /** Called when a replica has stopped, failed or been removed. */
    default void onGone(Replica replica) {}

    /** Called when a replica's term, role or known leader has changed. */
    default void onLeadership(Replica replica) {}

    /** Called when a replica has learned of a newer committed membership. */
    default void onMembership(Replica replica, Membership membership) {}
}
