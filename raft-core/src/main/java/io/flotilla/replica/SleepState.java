package io.flotilla.replica;

import io.flotilla.model.Membership;
import org.jspecify.annotations.Nullable;

/** The step worker's state for the hibernation and heartbeat pacing of one replica. Owned by that worker. */
public final class SleepState {
    /** In every phase but {@link #AWAKE} the replica has no timer and sends nothing. */
    public enum Phase {
        AWAKE,
        /** Its group is idle, and it relies on the pulses of the other members' hosts. */
        ASLEEP,
        /** Asleep, but a host that it relies on has restarted or gone silent. It is queued to wake. */
        UNSURE,
        /** It has no leader, and is queued for an election. */
        PARKED
    }

    public Phase phase = Phase.AWAKE;
    /** Its position in the list of awake replicas. */
    public int position;
    /** Whether it is in a queue of the election pacer. */
    public boolean queued;
    /** Whether the pacer has admitted an election for it since it last knew a leader. */
    public boolean triedElection;
    /** Whether it has been asked for its vote since it was queued, so that another replica is holding the election. */
    public boolean sawCandidate;

    /** The membership in which it last offered or accepted support or sleep, so that others may rely on it; null if none do. */
    public @Nullable Membership agreedIn;

    /** The host of the leader whose offer it accepted; empty if it made the offer. Valid while {@link #agreedIn} is set. */
    public String agreedWith = "";

    /** The step worker on that host whose pulses it relies on. */
    public short leaderWorker;

    /** Whether it woke as a follower and has not heard from its leader since. */
    public boolean awaitsLeader;
    /** Whether it has had a request since it started or woke. */
    public boolean used;
    /** While awake, the protocol time of its start, its waking, or its last request or append; otherwise when it was suspended. */
    public long sinceNs;

    /** Whether it is a leader with nothing to send but heartbeats. */
    public boolean quiet;
    /** When the next heartbeat of a quiet leader is due. */
    public long heartbeatDueNs = Long.MIN_VALUE;

    public boolean isAwake() {
        return phase == Phase.AWAKE;
    }

    public void onRequest(long nowNs) {
        used = true;
        sinceNs = nowNs;
    }
}
