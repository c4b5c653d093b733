package io.flotilla.raft;

import org.jspecify.annotations.Nullable;

/**
 * The protocol's part in host liveness. A leader and a member "support" each other when they have agreed to exchange no
 * periodic messages. The engine watches pulses (host-level heartbeats) instead, and ends the support when the pulses
 * stop or the other side withdraws.
 *
 * <p>Safety argument. Support changes no term, vote, log or commit index, and sends nothing. It postpones a follower's
 * election and a leader's step-down, and makes a follower refuse votes; Raft is safe under any timing and message loss.
 * Commits, ReadIndex rounds and leases count only the group's own acknowledgements.
 *
 * <p>The methods change only timers, so they may be called between any two steps, also on a suspended replica.
 */
public final class Support {
    /** How a leader knows that a member is alive. */
    public enum Liveness {
        /** The member answers regular heartbeats. */
        HEARTBEATS,
        /** The member's host sends pulses (host-level heartbeats). */
        PULSES,
        /**
         * The member does not answer, or may have missed messages. It gets rate-limited heartbeats until it answers.
         */
        SILENT,
        /** The member's host sends no pulses. The member gets rate-limited heartbeats, whether it answers or not. */
        LOST
    }

    /** The heartbeats that a leader needs. */
    public enum Heartbeats {
        NONE,
        /** Heartbeats that may be delayed by rate limiting, because no timer depends on them. */
        PACED,
        /** One round per heartbeat interval. */
        REGULAR
    }

    private final Raft raft;

    Support(Raft raft) {
        this.raft = raft;
    }

    // ---- followers --------------------------------------------------------------------------------------------------

    /** Whether this replica follows a leader without an election timer. */
    public boolean reliesOnPulses() {
        return raft.role().reliesOnPulses();
    }

    /** When this follower last heard from its leader, woke up, or stopped relying on pulses. */
    public long leaderHeardNs() {
        return raft.leaderHeardNs();
    }

    /** Stops the election timer until the leader changes or {@link #stopRelying} is called. A leader must be known. */
    public void relyOnPulses() {
        if (raft.role() instanceof Follower follower && raft.leaderId() != 0) {
            follower.setReliesOnPulses(true);
        }
    }

    /** Runs the election timer again, as if the leader had last been heard at {@code heardNs}. */
    public void stopRelying(long heardNs) {
        if (raft.role() instanceof Follower follower && follower.reliesOnPulses()) {
            follower.setReliesOnPulses(false);
            raft.leaderWasAlive(heardNs);
        }
    }

    // ---- leaders ----------------------------------------------------------------------------------------------------

    /**
     * How this leader knows that {@code member} is alive. Null unless this replica leads and {@code member} is another
     * member.
     */
    public @Nullable Liveness liveness(long member) {
        Progress progress = progress(member);
        return progress == null ? null : progress.liveness();
    }

    /**
     * Sets how this leader knows that a member is alive. Does nothing on other replicas.
     *
     * @param aliveNs when the member's pulses last showed that it was alive, if it was supporting until now
     */
    public void setLiveness(long member, Liveness liveness, long aliveNs, long nowNs) {
        Progress progress = progress(member);
        if (progress != null && raft.role() instanceof Leader leader) {
            progress.setLiveness(liveness, raft.log().lastIndex(), aliveNs);
            leader.onLiveness(nowNs);
        }
    }

    /** Whether this leader's membership change is committed so far, and waits for members that do not answer. */
    public boolean isChangeBlocked() {
        return raft.role() instanceof Leader leader && leader.isChangeBlocked();
    }

    /** Whether a member has answered this leader in this term. */
    public boolean hasAnswered(long member) {
        Progress progress = progress(member);
        return progress != null && progress.hasAnswered();
    }

    /** Whether a member has neither answered nor asked for heartbeats for an election timeout. */
    public boolean hasTimedOut(long member, long nowNs) {
        Progress progress = progress(member);
        return progress != null
                && progress.isSilentSince(
                        nowNs - raft.config().electionTimeoutNs() + 1,
                        raft.log().lastIndex());
    }

    /**
     * The time since which a supporting member has had a response outstanding and made no progress;
     * {@code Long.MAX_VALUE} if no response is outstanding.
     */
    public long unansweredSinceNs(long member) {
        Progress progress = progress(member);
        return progress == null
                ? Long.MAX_VALUE
                : progress.unansweredSinceNs(raft.log().lastIndex());
    }

    /** The number of consecutive heartbeat rounds that no recipient has answered; 0 if this replica does not lead. */
    public int unansweredRounds() {
        return raft.role() instanceof Leader leader
                ? Supporters.unansweredRounds(leader.replication(), !leader.hasNothingPending())
                : 0;
    }

    /** Whether a member has not responded since this leader last sent it a heartbeat round. */
    public boolean hasUnansweredRound(long member) {
        Progress progress = progress(member);
        return progress != null && progress.unansweredRounds() > 0;
    }

    private @Nullable Progress progress(long member) {
        return raft.role() instanceof Leader leader ? leader.replication().progress(member) : null;
    }
}
