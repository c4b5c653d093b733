package io.flotilla.raft;

import io.flotilla.model.internal.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The protocol's part in hibernation: when a replica's timers may be suspended, and how they resume.
 *
 * <p>Safety argument. Suspension changes no term, vote, log or commit index. It only delays or advances ticks and
 * heartbeats, and Raft is safe under any timing. A sleeping leader may be deposed without knowing it, so nothing is
 * served from its memory: ReadIndex asks a quorum after the read arrives, and leases expire on the real clock.
 */
public final class Suspension {
    private static final int UNRESPONSIVE_ROUNDS = 3;

    private final Raft raft;

    Suspension(Raft raft) {
        this.raft = raft;
    }

    /**
     * Returns the members that must agree before this leader sleeps, or null if it must stay awake. Members that are
     * down are left out if the rest is a quorum: when they return, they ask for pre-votes, which wakes the group.
     */
    public @Nullable List<Long> partners(LongPredicate isDown, long nowNs) {
        return partners(isDown, member -> false, nowNs);
    }

    /**
     * As {@link #partners(LongPredicate, long)}, for a leader that may wait for a member to join or to unblock a
     * membership change.
     *
     * @param wakesOnReturn whether the engine wakes this leader when that member's host returns
     */
    public @Nullable List<Long> partners(LongPredicate isDown, LongPredicate wakesOnReturn, long nowNs) {
        if (!(raft.role() instanceof Leader leader) || !leader.hasNothingPending() || !isSettled()) {
            return null;
        }
        IndexedMembership replicas = raft.replicas();
        List<Long> partners = new ArrayList<>(replicas.size());
        boolean[] present = new boolean[replicas.size()];
        for (int i = 0; i < present.length; i++) {
            Progress progress = leader.replication().progress(replicas.idAt(i));
            if (progress == null) {
                present[i] = true;
            } else if (isDown.test(progress.id()) || isUnresponsive(progress, nowNs)) {
                // A new learner exists only once it has received an invitation, so it cannot wake its leader.
                boolean isAwaited = (progress.match() == 0 && !replicas.isVoter(i)) || leader.isChangeBlocked();
                if (isAwaited && !wakesOnReturn.test(progress.id())) {
                    return null;
                }
            } else if (progress.state() == Progress.State.REPLICATE
                    && !progress.isRestoring()
                    && progress.match() == raft.log().lastIndex()
                    && (progress.liveness() != Support.Liveness.PULSES || hasLogAndCommitIndex(progress))) {
                present[i] = true;
                partners.add(progress.id());
            } else {
                return null;
            }
        }
        return Quorum.isQuorumActive(present, replicas.incoming(), replicas.outgoing()) ? partners : null;
    }

    /** A timeout alone is not enough, because a rate-limited heartbeat may not have been sent to the member yet. */
    private boolean isUnresponsive(Progress progress, long nowNs) {
        return progress.unansweredRounds() >= UNRESPONSIVE_ROUNDS
                && new Support(raft).hasTimedOut(progress.id(), nowNs);
    }

    /**
     * Whether the member has the whole log and the commit index. A {@link Support supporting} member must have both
     * already: it gets no offer to sleep, and so no final heartbeat.
     */
    private boolean hasLogAndCommitIndex(Progress progress) {
        return progress.isUpToDate(raft.log().lastIndex())
                && progress.sentCommit() == raft.log().lastIndex();
    }

    /** Whether the members that are not down form a quorum. */
    public boolean hasQuorumWithout(LongPredicate isDown) {
        IndexedMembership replicas = raft.replicas();
        boolean[] present = new boolean[replicas.size()];
        for (int i = 0; i < present.length; i++) {
            present[i] = !isDown.test(replicas.idAt(i));
        }
        return Quorum.isQuorumActive(present, replicas.incoming(), replicas.outgoing());
    }

    /**
     * Whether the whole log is known to be committed under the current leader, and no message or transfer is pending.
     */
    public boolean isSettled() {
        RaftLog log = raft.log();
        return raft.leaderId() != 0
                && log.applyTo() == log.lastIndex()
                && log.lastTerm() == raft.term()
                && raft.transferTarget() == 0
                && raft.outbox().heldCount() == 0;
    }

    /** Whether the next tick would start an election, or on a learner or witness, probe for a leader. */
    public boolean isElectionDue(long nowNs) {
        return raft.role().kind() != RoleKind.LEADER
                && !raft.role().reliesOnPulses()
                && raft.transferTarget() == 0
                && raft.timer().isExpired(nowNs);
    }

    /**
     * Whether this replica knows no leader, may campaign, and must reject the pre-vote because the sender's term or log
     * is behind.
     */
    public boolean isBetterCandidate(Message.PreVote other) {
        return raft.leaderId() == 0
                && isWillingToLead()
                && !other.isQuestion()
                && !raft.election().isEligible(other);
    }

    /** Whether this replica may campaign, and does not leave the next election to the other voters. */
    public boolean isWillingToLead() {
        return raft.canCampaign() && !raft.defersElections && !raft.withholdsCandidacy();
    }
}
