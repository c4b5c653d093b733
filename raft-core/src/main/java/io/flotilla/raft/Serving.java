package io.flotilla.raft;

import io.flotilla.model.internal.Message;
import java.util.Comparator;
import java.util.List;
import java.util.function.LongPredicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides which members can serve, that is, would complete writes soon after they became the leader. Such a member
 * responds, has stored what was committed a short while ago, and its state machine keeps up.
 *
 * <p>Safety argument. The result only chooses or delays a leadership transfer or a step of a membership change. It
 * decides no vote and no commit, so a wrong or outdated lag can cost time, but nothing else.
 */
public final class Serving {
    /** A result of {@link #awaitedIndex}. */
    public static final long FAULT = -1;

    /**
     * A congested link delays responses by up to this many election timeouts, before the leader gives up on a member.
     */
    private static final int LATE_RESPONSE_TIMEOUTS = 4;

    private final Raft raft;

    Serving(Raft raft) {
        this.raft = raft;
    }

    /**
     * The apply lag that is always acceptable. The rest of the election timeout is left for a transfer and its backlog.
     */
    public static long lagLimitNs(long electionTimeoutNs) {
        return electionTimeoutNs / 4;
    }

    /**
     * Whether a state machine keeps up. It is compared with the leader's, because all replicas of a busy group lag.
     *
     * <p>The apply lag may be a quarter of an election timeout, plus twice the leader's own.
     */
    public boolean keepsUp(long lagNs, long leaderLagNs) {
        return lagNs != Message.LagReport.UNKNOWN && (lagNs - lagLimitNs()) / 2 <= leaderLagNs;
    }

    /** Sets this replica's own apply lag. */
    public void setLag(long lagNs) {
        raft.applyLagNs = lagNs;
    }

    /**
     * Records the apply lag that a member has reported to this leader. A member that reports none is judged by its log.
     */
    public void setLag(long member, long lagNs) {
        if (raft.role() instanceof Leader leader) {
            leader.onApplyLag(member, lagNs);
        }
    }

    /**
     * The other voters that can serve: those with the least lag first, then those with the longest log. Empty unless
     * this replica leads.
     */
    public List<Long> voters(long nowNs) {
        return responsiveVoters(nowNs)
                .filter(voter -> hasRecentLog(voter, nowNs) && keepsUp(voter))
                .sorted(Comparator.comparingLong(Progress::applyLagNs).thenComparingLong(voter -> -voter.match()))
                .map(Progress::id)
                .toList();
    }

    /** Whether another eligible voter responds to this leader and has a state machine, even if it cannot serve yet. */
    public boolean hasResponsiveVoter(LongPredicate eligible, long nowNs) {
        return responsiveVoters(nowNs).anyMatch(voter -> !voter.isRestoring() && eligible.test(voter.id()));
    }

    /** As {@link #hasResponsiveVoter}, but the responses may be as late as a congested link makes them. */
    public boolean hasLateVoter(LongPredicate eligible, long nowNs) {
        long sinceNs = nowNs - LATE_RESPONSE_TIMEOUTS * raft.config().electionTimeoutNs();
        return raft.membership().voters().keySet().stream()
                .flatMap(id -> Stream.ofNullable(progress(id)))
                .filter(voter -> voter.hasAnswered()
                        && voter.wasHeardSince(sinceNs, raft.log().lastIndex()))
                .anyMatch(voter -> !voter.isRestoring() && eligible.test(voter.id()));
    }

    /**
     * Whether {@code candidate} can serve, and the other voters would elect it if this leader stepped down. The
     * leader's own vote does not count, because its log is longer. False if it has stepped down for them before, and
     * they elected nobody.
     *
     * <p>Entries in flight may still arrive. A full voter that overtakes the candidate can win in its place. A witness
     * would refuse every candidate, so it counts only if the candidate has acknowledged all that the witness was sent.
     *
     * @param reachesCandidate whether the host of a voter can store a vote, and can reach that of the candidate
     */
    public boolean canOthersElect(long candidate, LongPredicate reachesCandidate, long nowNs) {
        Progress winner = progress(candidate);
        if (winner == null
                || winner.state() == Progress.State.SNAPSHOT
                || !keepsUp(candidate)
                || raft.withheld != null) {
            return false;
        }
        IndexedMembership replicas = raft.replicas();
        long sinceNs = nowNs - LATE_RESPONSE_TIMEOUTS * raft.config().electionTimeoutNs();
        boolean[] votes = new boolean[replicas.size()];
        for (int i = 0; i < votes.length; i++) {
            Progress voter = progress(replicas.idAt(i));
            votes[i] = voter != null
                    && voter.hasAnswered()
                    && voter.wasHeardSince(sinceNs, raft.log().lastIndex())
                    && (replicas.isWitness(voter.id())
                            ? voter.isReplicating() && voter.highestPossibleIndex() <= winner.match()
                            : voter.match() <= winner.match())
                    && reachesCandidate.test(voter.id());
        }
        return votes[replicas.positionOf(candidate)]
                && Quorum.isQuorumActive(votes, replicas.incoming(), replicas.outgoing());
    }

    /**
     * The lowest index beyond which this replica waits for its store, a quorum or a member; {@code Long.MAX_VALUE} for
     * none, and 0 while a member's state machine is behind. Waiting is normal as long as the result keeps changing. It
     * is {@link #FAULT} if the status names something that a healthy group never shows.
     */
    public long awaitedIndex(long nowNs) {
        return Status.awaitedIndex(raft, nowNs);
    }

    /** Whether this replica leads, or has led and has followed no leader since. The others may then need its log. */
    public boolean isLastLeader() {
        return raft.isLastLeader;
    }

    /** Whether this leader is leaving the group, and the change cannot finish until a new voter leads. */
    public boolean awaitsSuccessor() {
        return raft.role() instanceof Leader leader && leader.awaitsSuccessor();
    }

    /** Whether a member responds to this leader, and needs no snapshot itself. */
    public boolean isReplicating(long member, long nowNs) {
        Progress progress = progress(member);
        return progress != null && isReplicating(progress, nowNs);
    }

    /** Whether a member is this leader itself, or {@linkplain #isReplicating replicated} at the latest step. */
    public boolean takesEntries(long member) {
        return raft.replicas().positionOf(member) == raft.replicas().self() || isReplicating(member, raft.nowNs());
    }

    private boolean isReplicating(Progress member, long nowNs) {
        return member.state() != Progress.State.SNAPSHOT && responds(member, nowNs);
    }

    /** Whether a member is a voter, and this leader lacks a quorum of voters that {@link #isReplicating replicate}. */
    public boolean isNeededForQuorum(long member, long nowNs) {
        return isNeeded(member, voter -> true, nowNs);
    }

    /**
     * As {@link #isNeededForQuorum}, but without the voters that store nothing, or apply nothing and so may refuse
     * entries.
     */
    public boolean mustTakeEntries(long member, long nowNs) {
        return isNeeded(member, voter -> storesAndApplies(voter, nowNs), nowNs);
    }

    /**
     * Whether this leader has a quorum of voters that {@link #isReplicating replicate} without these, which may include
     * itself. Witnesses alone are none, because they apply nothing.
     */
    public boolean hasQuorumWithout(List<Long> members) {
        IndexedMembership replicas = raft.replicas();
        boolean[] counts = new boolean[replicas.size()];
        boolean applies = false;
        for (int i = 0; i < counts.length; i++) {
            long id = replicas.idAt(i);
            counts[i] = !members.contains(id) && takesEntries(id);
            applies |= counts[i] && replicas.isVoter(i) && !replicas.isWitness(id);
        }
        return applies && Quorum.isQuorumActive(counts, replicas.incoming(), replicas.outgoing());
    }

    private boolean storesAndApplies(long member, long nowNs) {
        Progress progress = progress(member);
        return progress != null
                && progress.applyLagNs() != Message.LagReport.UNKNOWN
                && progress.isStoringSince(
                        nowNs - raft.config().electionTimeoutNs(), raft.log().lastIndex());
    }

    private boolean isNeeded(long member, LongPredicate counts, long nowNs) {
        IndexedMembership replicas = raft.replicas();
        int position = replicas.positionOf(member);
        if (position < 0 || !replicas.isVoter(position)) {
            return false;
        }
        boolean[] replicating = new boolean[replicas.size()];
        for (int i = 0; i < replicating.length; i++) {
            replicating[i] =
                    i == replicas.self() || (isReplicating(replicas.idAt(i), nowNs) && counts.test(replicas.idAt(i)));
        }
        return !Quorum.isQuorumActive(replicating, replicas.incoming(), replicas.outgoing());
    }

    /**
     * Lets this replica start an election only after others have had their chance, because it is restoring a snapshot.
     * It must start one in the end, because it may have the only log that can win.
     */
    public void deferElections() {
        raft.defersElections = true;
    }

    /** Whether a member's last report to this leader showed a lag or damage. */
    public boolean hasReportedLag(long member) {
        Progress progress = progress(member);
        return progress != null && progress.hasReportedLag();
    }

    /** Whether a member responds to this leader, and its last report showed a lag or damage. */
    public boolean isLagging(long member, long nowNs) {
        Progress progress = progress(member);
        return progress != null && progress.hasReportedLag() && responds(progress, nowNs);
    }

    /** Whether a member has reported to this leader that its state is damaged. */
    public boolean isDamaged(long member) {
        Progress progress = progress(member);
        return progress != null && progress.isDamaged();
    }

    /** Whether a member's state is sound, and its state machine keeps up with this leader's. */
    boolean keepsUp(long member) {
        Progress progress = progress(member);
        return progress == null || (keepsUp(progress) && !progress.isDamaged());
    }

    private boolean keepsUp(Progress member) {
        return !member.isRestoring() && keepsUp(member.applyLagNs(), raft.applyLagNs);
    }

    private boolean hasRecentLog(Progress member, long nowNs) {
        return (member.state() == Progress.State.REPLICATE || member.state() == Progress.State.READING)
                && raft.role() instanceof Leader leader
                && member.match() >= leader.earlierCommitIndex(nowNs);
    }

    private Stream<Progress> responsiveVoters(long nowNs) {
        return raft.membership().voters().keySet().stream()
                .flatMap(id -> Stream.ofNullable(progress(id)))
                .filter(voter -> responds(voter, nowNs));
    }

    private boolean responds(Progress member, long nowNs) {
        return member.wasHeardSince(
                nowNs - raft.config().electionTimeoutNs(), raft.log().lastIndex());
    }

    private @Nullable Progress progress(long member) {
        return raft.role() instanceof Leader leader ? leader.replication().progress(member) : null;
    }

    private long lagLimitNs() {
        return lagLimitNs(raft.config().electionTimeoutNs());
    }
}
