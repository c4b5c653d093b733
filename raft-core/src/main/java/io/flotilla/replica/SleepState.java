package io.flotilla.replica;

import io.flotilla.model.Membership;
import io.flotilla.model.internal.Message;
import org.jspecify.annotations.Nullable;

/**
 * The step worker's state for the hibernation and heartbeat pacing of one replica. Owned by that worker. Times are in
 * protocol time, unless stated.
 *
 * <pre>
 *            suspend            queueToWake
 *   AWAKE ───────────▶ ASLEEP ─────────────▶ UNSURE
 *     │      suspend
 *     └──────────────▶ PARKED                 wake leads from each of the three back to AWAKE
 * </pre>
 */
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

    private record HeldPreVote(Message.PreVote message, long untilNs) {}

    private Phase phase = Phase.AWAKE;
    private int position;
    private long sinceNs;
    private boolean used;
    private boolean awaitsLeader;

    private boolean queued;
    private boolean triedElection;
    private boolean sawCandidate;
    private boolean hasKnownLeader;
    private long campaignsFromNs = Long.MIN_VALUE;
    private @Nullable HeldPreVote held;

    private @Nullable Membership agreedIn;
    private String agreedWith = "";
    private short leaderWorker;

    private boolean quiet;
    private long heartbeatDueNs = Long.MIN_VALUE;

    public Phase phase() {
        return phase;
    }

    public boolean isAwake() {
        return phase == Phase.AWAKE;
    }

    /** The replica starts or wakes, and takes that position in the list of awake replicas. */
    public void wake(int newPosition, long nowNs) {
        phase = Phase.AWAKE;
        position = newPosition;
        sinceNs = nowNs;
        used = false;
        awaitsLeader = false;
    }

    public void suspend(Phase next, long nowNs) {
        assert phase == Phase.AWAKE && (next == Phase.ASLEEP || next == Phase.PARKED) : phase + " to " + next;
        phase = next;
        sinceNs = nowNs;
    }

    public void queueToWake() {
        assert phase == Phase.ASLEEP : phase;
        phase = Phase.UNSURE;
    }

    /** The replica is removed. It counts as awake from now on, so that nothing resumes it. */
    public void retire() {
        phase = Phase.AWAKE;
    }

    /** The replica's position in the list of awake replicas. */
    public int position() {
        return position;
    }

    public void moveTo(int newPosition) {
        assert phase == Phase.AWAKE : phase;
        position = newPosition;
    }

    /**
     * For an awake replica, when it last started, woke, or got a request or an append. Otherwise, when it was
     * suspended.
     */
    public long sinceNs() {
        return sinceNs;
    }

    /** Whether the replica has had a request since it started or woke. */
    public boolean isUsed() {
        return used;
    }

    public void onRequest(long nowNs) {
        used = true;
        sinceNs = nowNs;
    }

    public void onAppend(long nowNs) {
        sinceNs = nowNs;
    }

    /** Whether the replica woke as a follower and has not heard from its leader since. */
    public boolean awaitsLeader() {
        return awaitsLeader;
    }

    public void awaitLeader() {
        awaitsLeader = true;
    }

    public void onLeaderHeard() {
        awaitsLeader = false;
    }

    /** Whether the replica is in a queue of the election pacer. */
    public boolean isQueued() {
        return queued;
    }

    /** The pacer queues the replica, which may be queued already. */
    public void enqueue() {
        queued = true;
        sawCandidate = false;
    }

    public void dequeue() {
        queued = false;
    }

    /** Whether a vote request has arrived since the replica was queued, so another replica is campaigning. */
    public boolean sawCandidate() {
        return sawCandidate;
    }

    public void onVoteRequest() {
        sawCandidate = true;
    }

    /** Whether the pacer has let the replica start an election since the replica last knew a leader. */
    public boolean triedElection() {
        return triedElection;
    }

    public void onElection() {
        triedElection = true;
    }

    /** The replica's term or leader has changed. */
    public void onLeadership(boolean knowsLeader) {
        held = null;
        if (knowsLeader) {
            hasKnownLeader = true;
            forgetElections();
        }
    }

    /** Whether the replica has known a leader since it started. */
    public boolean hasKnownLeader() {
        return hasKnownLeader;
    }

    /** Until then, only its timer starts an election of this replica. */
    public void forbidEarlyCampaigns(long untilNs) {
        campaignsFromNs = untilNs;
    }

    /** False for an election timeout after a restart, because peers need that time to report a rollback. */
    public boolean mayCampaignEarly(long nowNs) {
        return nowNs >= campaignsFromNs;
    }

    /** Keeps the latest pre-vote that this follower has ignored, until that time or a change of its leader. */
    public void holdPreVote(Message.PreVote message, long untilNs) {
        held = new HeldPreVote(message, untilNs);
    }

    /** The message of {@link #holdPreVote}; null if there is none, or it has expired. */
    public Message.@Nullable PreVote heldPreVote(long nowNs) {
        return held != null && nowNs - held.untilNs() < 0 ? held.message() : null;
    }

    /** The next election counts as a first attempt. */
    public void forgetElections() {
        triedElection = false;
    }

    /**
     * The membership at the time when the replica last offered or accepted an agreement to rely on pulses or to sleep.
     * Its members are notified when that agreement ends. Null if there is no agreement.
     */
    public @Nullable Membership agreedIn() {
        return agreedIn;
    }

    /** The host of the leader whose offer the replica last accepted; empty if the replica made the offer. */
    public String agreedWith() {
        return agreedWith;
    }

    public void agree(Membership members, String leaderHost) {
        agreedIn = members;
        agreedWith = leaderHost;
    }

    public void endAgreement() {
        agreedIn = null;
    }

    /** The number of the leader's step worker, on whose pulses the replica relies. */
    public int leaderWorker() {
        return leaderWorker;
    }

    public void relyOnWorker(int worker) {
        leaderWorker = (short) worker;
        awaitsLeader = false;
    }

    /** Whether the replica is a leader that has had nothing to send since its last heartbeat. */
    public boolean isQuiet() {
        return quiet;
    }

    /** When the next heartbeat of an idle leader is due, in the worker's time. */
    public long heartbeatDueNs() {
        return heartbeatDueNs;
    }

    public void onHeartbeatSent(boolean isQuiet, long nextDueNs) {
        quiet = isQuiet;
        heartbeatDueNs = nextDueNs;
    }

    void endQuiet() {
        quiet = false;
    }
}
