package io.flotilla.raft;

import org.jspecify.annotations.Nullable;

/**
 * The protocol's part in host liveness. A leader and a member that support each other exchange no periodic messages. The
 * engine watches the pulses of their hosts instead, and ends the support when those stop or the other side withdraws.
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
        /** By its answers to regular heartbeats. */
        HEARTBEATS,
        /** By the pulses of its host. */
        PULSES,
        /** It does not answer, or may have missed messages. It gets paced heartbeats until it answers one. */
        SILENT,
        /** Its host sends no pulses. It gets paced heartbeats, whether it answers or not. */
        LOST
    }

    /** The heartbeats that a leader needs. */
    public enum Heartbeats {
        NONE,
        /** No timer depends on them, so they may be delayed by pacing. */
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

    /** When this follower last had a message of its leader, or last woke or stopped relying on pulses. */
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

    /** Returns null unless this replica leads and {@code member} is another member. */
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

    /** Since when a supporting member has owed an answer without making progress; {@code Long.MAX_VALUE} if it owes none. */
    public long unansweredSinceNs(long member) {
        Progress progress = progress(member);
        return progress == null
                ? Long.MAX_VALUE
                : progress.unansweredSinceNs(raft.log().lastIndex());
    }

    /** How many heartbeat rounds in a row none of their recipients has answered; 0 on other replicas. */
    public int unansweredRounds() {
        return raft.role() instanceof Leader leader
                ? Supporters.unansweredRounds(leader.replication(), !leader.hasNothingPending())
                : 0;
    }

    /** Whether a member has not been heard since this leader's last heartbeat round to it. */
    public boolean hasUnansweredRound(long member) {
        Progress progress = progress(member);
        return progress != null && progress.unansweredRounds() > 0;
    }

    private @Nullable Progress progress(long member) {
        return raft.role() instanceof Leader leader ? leader.replication().progress(member) : null;
    }
}
