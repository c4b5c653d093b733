package io.flotilla.engine.worker;

import io.flotilla.replica.Replica;
import io.flotilla.request.Request;

/** Decides when the replicas of a step worker are suspended. {@link ActiveReplicas} and its parts call it. */
public interface SleepPolicy {
    /** Never suspends a replica. */
    SleepPolicy NEVER = new SleepPolicy() {};

    /** A suspended replica is about to get an input. */
    default void wake(Replica replica) {}

    /** A request is about to reach a replica. Returns false if it has to wait, because the election is queued. */
    default boolean onRequest(Replica replica, Request request) {
        return true;
    }

    /** Returns whether a replica may start its election now. If not, it is parked until its turn. */
    default boolean admitElection(Replica replica) {
        return true;
    }

    /** A replica has become active. */
    default void onStarted(Replica replica) {}

    /** A supporting member has not answered a leader for a while. */
    default void onUnanswered(Replica leader) {}

    /**
     * Whether a leader may delay its next heartbeat round, because the previous round may still be queued on the way
     * to its members.
     */
    default boolean mayDelayRound(Replica leader) {
        return false;
    }

    /** A leader is about to send heartbeats. */
    default void onHeartbeat(Replica leader) {}

    /** A replica has stopped, failed or been removed. */
    default void onGone(Replica replica) {}

    /** A replica has changed its term or role, or the leader that it knows. */
    default void onLeadership(Replica replica) {}

    /** A replica has learned of a newer committed membership. */
    default void onMembership(Replica replica) {}
}
