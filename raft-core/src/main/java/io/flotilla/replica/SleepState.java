package io.flotilla.replica;

import io.flotilla.model.Membership;
import org.jspecify.annotations.Nullable;

/** The step worker's state for the hibernation and heartbeat pacing of one replica. Owned by that worker. */
public final class SleepState {
    /** In every phase but {@link #AWAKE} the replica has no timer and sends nothing. */
    public enum Phase {
        AWAKE,
        /** The group is idle, and the replica relies on the pulses of the other members' hosts. */
        ASLEEP,
        /** The replica is asleep but queued to wake, because a host that it relies on has restarted or gone silent. */
        UNSURE,
        /** The replica has no leader, and is queued for an election. */
        PARKED
    }

    public Phase phase = Phase.AWAKE;
    /** The replica's position in the list of awake replicas. */
    public int position;
    /** Whether the replica is in a queue of the election pacer. */
    public boolean queued;
    /** Whether the pacer has let the replica start an election since the replica last knew a leader. */
    public boolean triedElection;
    /**
     * Whether the replica has received a vote request since it was queued, which shows that another replica is
     * campaigning.
     */
    public boolean sawCandidate;

    /**
     * The membership at the time when the replica last offered or accepted an agreement to rely on pulses or to sleep.
     * Its members are notified when that agreement ends. Null if there is no agreement.
     */
    public @Nullable Membership agreedIn;

    /**
     * The host of the leader whose offer the replica accepted; empty if the replica made the offer. Valid while {@link
     * #agreedIn} is set.
     */
    public String agreedWith = "";

    /** The number of the leader's step worker, on whose pulses the replica relies. */
    public short leaderWorker;

    /** Whether the replica woke as a follower and has not heard from its leader since. */
    public boolean awaitsLeader;
    /** Whether the replica has had a request since it started or woke. */
    public boolean used;
    /**
     * For an awake replica, the protocol time when it last started, woke, or got a request or an append. Otherwise,
     * the protocol time when it was suspended.
     */
    public long sinceNs;

    /** Whether the replica is a leader with nothing to send but heartbeats. */
    public boolean quiet;
    /** When the next heartbeat of an idle leader is due. */
    public long heartbeatDueNs = Long.MIN_VALUE;

    public boolean isAwake() {
        return phase == Phase.AWAKE;
    }

    public void onRequest(long nowNs) {
        used = true;
        sinceNs = nowNs;
    }
}
