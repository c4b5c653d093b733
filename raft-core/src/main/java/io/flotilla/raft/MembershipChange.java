package io.flotilla.raft;

import io.flotilla.codec.MembershipCodec;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.GroupFeatures;
import io.flotilla.model.Member;
import io.flotilla.model.MemberRole;
import io.flotilla.model.Membership;
import io.flotilla.model.internal.EntryBlockBuilder;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.KnownStores;
import io.flotilla.model.internal.LocalInput;
import io.flotilla.model.internal.Update.ChangeRefused;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Drives a membership change on the leader, entry by entry. The remaining steps are recorded in the membership itself,
 * so a new leader can continue. The next entry is appended only once the previous one and an entry of this term are
 * committed (Ongaro 2015).
 *
 * <p>The last entry makes the old replicas delete their data, so a usable copy must exist among the new voters. A
 * replica that is restoring a snapshot acknowledges entries, but cannot lead, and its restore may fail. It therefore
 * does not count as caught up for the joint entry. A voter can need a snapshot after that too, so the last entry is
 * appended either by a leader that stays, whose own state machine is usable, or while no new voter needs or restores
 * one.
 */
final class MembershipChange {
    /** The lowest value of {@link #ageLimitNs}. A host considers its own disk stalled after this time. */
    private static final long MIN_AGE_LIMIT_NS = 5_000_000_000L;

    private final Raft raft;
    private final Replication replication;
    /** Whether this departing leader has tried a leadership transfer. If that failed, it finishes the change itself. */
    private boolean handedOver;

    /**
     * The entry that the new voters must store before the joint entry, to show that their disks work. It does not
     * follow every membership entry, because frequent entries would keep it ahead of a slow member.
     */
    private long requiredIndex;

    /** When the required entry was appended. */
    private long requiredAtNs;

    /** The age up to which the required entry permits the joint entry. */
    private long maxAgeNs;

    /** The entry whose append began the latest catch-up round. See thesis §4.2.1. */
    private long roundIndex = Long.MAX_VALUE;

    private long roundStartNs;

    /** Must be called just before the leader appends the first entry of its term. */
    MembershipChange(Raft raft, Replication replication) {
        this.raft = raft;
        this.replication = replication;
        roundStartNs = raft.nowNs();
        requireNextEntry(raft.config().electionTimeoutNs());
    }

    private void requireNextEntry(long maxAgeNs) {
        requiredIndex = raft.log().lastIndex() + 1;
        requiredAtNs = raft.nowNs();
        this.maxAgeNs = maxAgeNs;
    }

    /** Returns the first entry of a requested change, or null if the request is refused or changes nothing. */
    @Nullable
    Membership begin(LocalInput.Reconfigure input) {
        Membership now = raft.membership();
        ChangeRefused.Reason reason = refusal(input, now);
        if (reason != null) {
            raft.update().changeRefused = new ChangeRefused(reason, now);
            return null;
        }
        Membership base = input.features() == null ? now : now.withFeatures(input.features());
        Membership next = Reconfiguration.begin(base, input.target(), input.stores());
        if (!targetVoters(next).equals(targetVoters(now))) {
            requireNextEntry(raft.config().electionTimeoutNs());
        }
        return next.equals(now) ? null : next;
    }

    /** The ids of the voters and witnesses after the change, in ascending order. */
    private static List<Long> targetVoters(Membership membership) {
        return membership.members().entrySet().stream()
                .filter(entry -> willVote(entry.getValue()))
                .map(Map.Entry::getKey)
                .toList();
    }

    private static boolean willVote(Member member) {
        return member.target() == MemberRole.VOTER || member.target() == MemberRole.WITNESS;
    }

    private ChangeRefused.@Nullable Reason refusal(LocalInput.Reconfigure input, Membership now) {
        if (!isSettled() || now.isJoint() || raft.transferTarget() != 0) {
            return ChangeRefused.Reason.IN_PROGRESS;
        }
        boolean anyVoter = input.target().values().stream().anyMatch(spec -> spec.role() == MemberRole.VOTER);
        return anyVoter ? null : ChangeRefused.Reason.NO_VOTER;
    }

    /**
     * Returns the entry that records members' newly learned store incarnations, or null if none is needed or possible
     * now.
     */
    @Nullable
    Membership entryForStores(KnownStores known) {
        Membership now = raft.membership();
        if (now.isJoint() || !isSettled()) {
            return null;
        }
        Membership next = Reconfiguration.withStores(now, known);
        if (next.equals(now)) {
            return null;
        }
        requireNextEntry(raft.config().electionTimeoutNs());
        return next;
    }

    /** Returns the entry that sets the group's features, or null if it cannot be appended now or changes nothing. */
    @Nullable
    Membership entryForFeatures(GroupFeatures features) {
        Membership now = raft.membership();
        boolean possible = isSettled() && !now.isJoint() && raft.transferTarget() == 0;
        return possible && !features.equals(now.features()) ? now.withFeatures(features) : null;
    }

    /** Begins a new catch-up round if the latest one has ended. Call it after each append. */
    void onAppended() {
        if (hasRoundEnded()) {
            roundIndex = raft.log().lastIndex();
            roundStartNs = raft.nowNs();
        }
    }

    /** A round lasts half an election timeout, because a leadership transfer needs two round trips within one. */
    private boolean hasRoundEnded() {
        return raft.nowNs() - roundStartNs > raft.config().electionTimeoutNs() / 2;
    }

    /**
     * Returns true if the leader must now append an empty entry, which becomes the required one. That is the case when
     * the joint entry is due, but a disk may have stalled since it stored the required entry: an idle group would not
     * notice. Each renewal doubles the permitted age up to a limit, so that slow members can join. This only delays the
     * joint entry.
     */
    boolean renewRequiredEntry() {
        Membership now = raft.membership();
        boolean due = raft.nowNs() - requiredAtNs > maxAgeNs && canAdvance(now) && !now.isJoint() && canEnterJoint(now);
        if (due) {
            requireNextEntry(Math.min(2 * maxAgeNs, ageLimitNs()));
        }
        return due;
    }

    /** The limit up to which {@link #maxAgeNs} grows. A witness needs two round trips; see {@link WitnessFeed}. */
    private long ageLimitNs() {
        return Math.max(MIN_AGE_LIMIT_NS, 2 * raft.config().electionTimeoutNs());
    }

    private boolean canAdvance(Membership now) {
        return now.isChanging() && isSettled() && raft.transferTarget() == 0;
    }

    /**
     * Returns the next entry of the change in progress, or null if there is none or it has to wait. Call {@link
     * #renewRequiredEntry} first.
     */
    @Nullable
    Membership next() {
        Membership now = raft.membership();
        if (!canAdvance(now)) {
            return null;
        }
        if (!now.isJoint()) {
            return canEnterJoint(now) ? Reconfiguration.enterJoint(now) : null;
        }
        if (now.voters().containsKey(raft.selfId())) {
            // A replica can win an election while it restores a snapshot. Its own state is then no usable copy.
            return raft.defersElections ? null : Reconfiguration.finish(now);
        }
        List<Long> successors = new Serving(raft).voters(raft.nowNs());
        if (successors.isEmpty()
                && now.voters().keySet().stream().anyMatch(id -> new Serving(raft).isLagging(id, raft.nowNs()))) {
            return null; // the old voters serve until a new one can
        }
        boolean mustHandOver = now.voters().keySet().stream().anyMatch(this::awaitsSnapshot);
        return (!handedOver && handOver(successors)) || mustHandOver ? null : Reconfiguration.finish(now);
    }

    /** Whether the transfer has failed, and this leader may not append the last entry. The engine then repeats it. */
    boolean awaitsSuccessor() {
        Membership now = raft.membership();
        return handedOver
                && now.isJoint()
                && canAdvance(now)
                && !now.voters().containsKey(raft.selfId())
                && now.voters().keySet().stream().anyMatch(this::awaitsSnapshot);
    }

    private boolean awaitsSnapshot(long id) {
        Progress progress = replication.progress(id);
        return progress != null && (progress.isRestoring() || progress.state() == Progress.State.SNAPSHOT);
    }

    /** Starts a leadership transfer to a new voter. Returns false if none can take over now. */
    private boolean handOver(List<Long> successors) {
        handedOver = !successors.isEmpty();

        if (!successors.isEmpty()) {
            // Even a draining host is better than waiting for an election.
            raft.beginTransfer(successors.stream()
                    .filter(raft.peers::acceptsLeadership)
                    .findFirst()
                    .orElse(successors.get(0)));
        }
        return !successors.isEmpty();
    }

    /** Whether a committed membership no longer has this leader as a voter. */
    boolean isLeaderRemoved() {
        Membership now = raft.membership();
        return !now.isJoint() && !now.voters().containsKey(raft.selfId()) && isSettled();
    }

    /**
     * Whether the newest membership and an entry of this term are committed. Only then may another membership be
     * appended.
     */
    private boolean isSettled() {
        RaftLog log = raft.log();
        return !raft.membership().features().destroyed()
                && log.memberships().currentIndex() <= log.commit()
                && log.termAt(log.commit()) == raft.term();
    }

    /**
     * Whether the joint entry can be expected to commit: the learners to be promoted can serve, and a majority of
     * the new voters responds. Otherwise the change could neither finish nor be reverted.
     */
    private boolean canEnterJoint(Membership now) {
        int voters = 0;
        int present = 0;
        boolean anyFullReplica = false;
        for (Map.Entry<Long, Member> entry : now.members().entrySet()) {
            Member member = entry.getValue();
            if (!willVote(member)) {
                continue;
            }
            boolean current = isCurrent(entry.getKey());
            boolean serves = current && new Serving(raft).keepsUp(entry.getKey());
            if (member.role() == MemberRole.LEARNER && (!serves || member.storeIncarnation() == 0)) {
                return false;
            }
            voters++;
            anyFullReplica |= serves && !member.witness();
            present += current ? 1 : 0;
        }
        // Witnesses alone could commit the joint entry, but never elect a leader.
        return present >= Quorum.majority(voters) && anyFullReplica;
    }

    /**
     * Whether the change waits for members that do not answer, so that {@link #canEnterJoint} is false whatever the
     * others do. The group then needs no more heartbeats than one without a change. Any answer ends that.
     */
    boolean isBlocked() {
        Membership now = raft.membership();
        if (now.isJoint() || !canAdvance(now)) {
            return false;
        }
        int voters = 0;
        int present = 0;
        for (Map.Entry<Long, Member> entry : now.members().entrySet()) {
            if (willVote(entry.getValue())) {
                boolean absent = isAbsent(replication.progress(entry.getKey()));
                if (absent && entry.getValue().role() == MemberRole.LEARNER) {
                    return true;
                }
                voters++;
                present += absent ? 0 : 1;
            }
        }
        return present < Quorum.majority(voters);
    }

    private static boolean isAbsent(@Nullable Progress progress) {
        return progress != null
                && progress.unansweredRounds() > 0
                && (progress.liveness() == Support.Liveness.SILENT || progress.liveness() == Support.Liveness.LOST);
    }

    /**
     * Whether a member is caught up and has stored the required entry. That entry can commit without it, even
     * if it is the leader, so its disk may have stalled.
     */
    private boolean isCurrent(long id) {
        if (id == raft.selfId()) {
            return raft.log().durableIndex() >= requiredIndex;
        }
        Progress progress = replication.progress(id);
        return progress != null
                && progress.match() >= requiredIndex
                && (replication.isCaughtUp(id) || hasFinishedRound(progress) || wasCaughtUpAtRequiredEntry(progress));
    }

    /**
     * Whether a member was caught up when the required entry was appended, and that entry is still recent. A member
     * that is too slow for a round catches up only while writes pause, and they may resume before it stores the entry.
     */
    private boolean wasCaughtUpAtRequiredEntry(Progress progress) {
        return !progress.isRestoring()
                && raft.nowNs() - requiredAtNs <= maxAgeNs
                && progress.isCaughtUpSince(requiredAtNs - raft.config().electionTimeoutNs());
    }

    /**
     * Whether a member has stored the current round's entry in time. In a busy group, a member whose
     * acknowledgements take longer than a heartbeat interval never satisfies {@link Replication#isCaughtUp}.
     */
    private boolean hasFinishedRound(Progress progress) {
        return !progress.isRestoring() && progress.match() >= roundIndex && !hasRoundEnded();
    }

    static EntryBlock entry(Membership membership, long index, long term, long groupUid) {
        return EntryBlockBuilder.single(
                EntryKind.MEMBERSHIP, MembershipCodec.encode(membership), index, term, groupUid);
    }
}
