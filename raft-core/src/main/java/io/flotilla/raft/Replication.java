package io.flotilla.raft;

import io.flotilla.model.Member;
import io.flotilla.model.MemberRole;
import io.flotilla.model.internal.Message.Heartbeat;
import io.flotilla.model.internal.Message.Invite;
import io.flotilla.model.internal.Message.MatchedByAll;
import io.flotilla.model.internal.Message.ReplicateReject;
import org.jspecify.annotations.Nullable;

/**
 * A leader's log replication: it sends to all other members, and computes quorums from their responses (thesis §3.5,
 * §10.2.1).
 */
final class Replication {
    private final Raft raft;
    private final RaftLog log;
    /** The highest replica id assigned by a committed membership. Nothing is sent to learners with a higher id. */
    private long maxCommittedReplicaId;
    /** The last index when the last heartbeats were sent. A member that has reached it counts as caught up. */
    private long lastIndexAtHeartbeat = Long.MAX_VALUE;

    private long lastIndexRecordedNs;
    /** The current membership. The arrays below are indexed by position in it. */
    private IndexedMembership replicas;
    /** Each member's progress; null at this replica's position. */
    private @Nullable Progress[] progresses = {};

    private long[] values = {};
    private long[] scratch = {};
    private boolean[] active = {};

    private final AppendSender appends;

    Replication(Raft raft) {
        this.raft = raft;
        log = raft.log();
        appends = new AppendSender(raft, this);
        lastIndexRecordedNs = raft.nowNs();
        replicas = raft.replicas();
        initProgress();
        updateCommittedMembers();
    }

    AppendSender appends() {
        return appends;
    }

    /** Adopts a new membership. Remaining members keep their progress; new ones are probed from the log's end. */
    void onMembership() {
        IndexedMembership before = replicas;
        @Nullable Progress[] known = progresses;
        boolean[] heard = active;
        replicas = raft.replicas();
        initProgress();
        for (int i = 0; i < known.length; i++) {
            int position = replicas.positionOf(before.idAt(i));
            if (position >= 0 && isSameStore(before, replicas, before.idAt(i))) {
                active[position] = heard[i];
                progresses[position] = known[i];
            }
        }
    }

    /**
     * Whether a member's progress stays valid: its recorded store is unchanged, or it was a voter. If a learner's store
     * was not recorded yet, its acknowledgements may have come from another store.
     */
    private static boolean isSameStore(IndexedMembership before, IndexedMembership after, long id) {
        Member was = before.membership().members().get(id);
        Member is = after.membership().members().get(id);
        return was != null
                && is != null
                && (was.storeIncarnation() == is.storeIncarnation() || was.role() == MemberRole.VOTER);
    }

    /** Allows sending to learners whose membership entry is committed. Until then, their ids could be reassigned. */
    void updateCommittedMembers() {
        MembershipLog memberships = log.memberships();
        maxCommittedReplicaId = memberships.committed(log.commit()).membership().highestReplicaId();
    }

    private boolean mayContact(int position) {
        return replicas.idAt(position) <= maxCommittedReplicaId || replicas.isVoter(position);
    }

    private void initProgress() {
        int size = replicas.size();
        progresses = new @Nullable Progress[size];
        values = new long[size];
        scratch = new long[size];
        active = new boolean[size];
        RaftConfig config = raft.config();
        for (int i = 0; i < size; i++) {
            if (i != replicas.self()) {
                Inflights window = new Inflights(config.maxInflightMessages(), config.maxInflightBytes());
                progresses[i] = new Progress(replicas.idAt(i), log.lastIndex() + 1, window, raft.nowNs());
            }
        }
    }

    /** Each member's progress, by position in the membership; null at this replica's position. Do not modify. */
    @Nullable
    Progress[] progresses() {
        return progresses;
    }

    /** The progress of a member; null for this replica and for a non-member. */
    @Nullable
    Progress progress(long id) {
        int position = replicas.positionOf(id);
        return position < 0 ? null : progresses[position];
    }

    /** Marks a member as active and returns its progress; null for a non-member. */
    @Nullable
    Progress markActive(long id) {
        int position = replicas.positionOf(id);
        Progress progress = position < 0 ? null : progresses[position];
        if (progress == null) {
            return null;
        }
        progress.markActive(raft.nowNs());
        active[position] = true;
        return progress;
    }

    private void recordLastIndex() {
        lastIndexAtHeartbeat = log.lastIndex();
        lastIndexRecordedNs = raft.nowNs();
    }

    /** Marks a responding member as caught up if it has reached {@link #lastIndexAtHeartbeat}. */
    void noteCaughtUp(Progress progress) {
        if (raft.nowNs() - lastIndexRecordedNs > raft.config().electionTimeoutNs() / 2) {
            recordLastIndex(); // members that are tracked by pulses get no heartbeats
        }
        if (progress.match() >= lastIndexAtHeartbeat) {
            progress.markCaughtUp(raft.nowNs());
        }
    }

    /** Whether a member was caught up within the last election timeout, and is not restoring a snapshot. */
    boolean isCaughtUp(long id) {
        Progress progress = progress(id);
        return progress != null
                && !progress.isRestoring()
                && progress.isCaughtUpSince(raft.nowNs() - raft.config().electionTimeoutNs());
    }

    /** Whether a quorum, counting this replica, has been active since the last call. */
    boolean checkQuorumActive() {
        if (replicas.self() >= 0) {
            active[replicas.self()] = true;
        }
        for (int i = 0; i < progresses.length; i++) {
            Progress progress = progresses[i];
            active[i] |= progress != null && progress.liveness() == Support.Liveness.PULSES;
        }
        boolean heard = Quorum.isQuorumActive(active, replicas.incoming(), replicas.outgoing());
        java.util.Arrays.fill(active, false);
        return heard;
    }

    /** Clears the members' active flags, so that only later responses count for CheckQuorum. */
    void resetActive() {
        java.util.Arrays.fill(active, false);
    }

    /** Excludes the time of a suspension from the members' timeouts. */
    void resume(long suspendedNs) {
        resetActive();
        for (Progress progress : progresses) {
            if (progress != null) {
                progress.shiftTimers(suspendedNs, raft.nowNs());
            }
        }
    }

    /** The highest index that is durable on a quorum. The leader counts with its durable index, not its last index. */
    long quorumMatchIndex() {
        for (int i = 0; i < progresses.length; i++) {
            Progress progress = progresses[i];
            values[i] = progress == null ? log.durableIndex() : progress.match();
        }
        return Quorum.quorumValue(values, replicas.incoming(), replicas.outgoing(), scratch);
    }

    /** The highest index that a quorum has, or has been sent. */
    long quorumSentIndex() {
        for (int i = 0; i < progresses.length; i++) {
            Progress progress = progresses[i];
            values[i] = progress == null ? log.lastIndex() : progress.sentIndex();
        }
        return Quorum.quorumValue(values, replicas.incoming(), replicas.outgoing(), scratch);
    }

    /**
     * The largest message size that suits the links to a quorum. A member that is not being sent entries cannot
     * complete that quorum, so it counts with the smallest size of any link.
     */
    int quorumMessageBytes() {
        long smallest = Integer.MAX_VALUE;
        for (int i = 0; i < progresses.length; i++) {
            Progress progress = progresses[i];
            values[i] = progress == null ? Integer.MAX_VALUE : raft.peers.messageBytes(progress.id());
            smallest = Math.min(smallest, values[i]);
        }
        for (int i = 0; i < progresses.length; i++) {
            Progress progress = progresses[i];
            if (progress != null && !progress.isReplicating()) {
                values[i] = smallest;
            }
        }
        return (int) Quorum.quorumValue(values, replicas.incoming(), replicas.outgoing(), scratch);
    }

    /** The newest ReadIndex round that a quorum has answered. This replica counts with round {@code own}. */
    long confirmedReadRound(long own) {
        for (int i = 0; i < progresses.length; i++) {
            Progress progress = progresses[i];
            values[i] = progress == null ? own : progress.readAnswered();
        }
        return Quorum.quorumValue(values, replicas.incoming(), replicas.outgoing(), scratch);
    }

    /** Lowest index that is durable on every member. */
    long minMatchIndex() {
        long lowest = log.durableIndex();
        for (Progress progress : progresses) {
            if (progress != null) {
                lowest = Math.min(lowest, progress.match());
            }
        }
        return lowest;
    }

    /** Notifies the other members that every member has stored the log up to {@code index}. */
    void sendMinMatchIndex(long index) {
        for (Progress progress : progresses) {
            if (progress != null) {
                raft.outbox()
                        .send(new MatchedByAll(
                                raft.groupId(), raft.groupUid(), raft.selfId(), progress.id(), raft.term(), index));
            }
        }
    }

    /** Lowest index that a member may still need from memory. */
    long neededFrom() {
        long lowest = Long.MAX_VALUE;
        for (Progress progress : progresses) {
            if (progress != null && progress.state() != Progress.State.SNAPSHOT) {
                lowest = Math.min(lowest, progress.match() + 1);
            }
        }
        return lowest;
    }

    /** Whether a member could be sent a higher commit index, considering only indexes up to {@code limit}. */
    boolean isCommitLagging(long limit) {
        for (Progress progress : progresses) {
            if (progress != null && progress.sentCommit() < Math.min(limit, commitFor(progress))) {
                return true;
            }
        }
        return false;
    }

    /** Whether every member has the whole log, and was sent a commit index that covers it. */
    boolean isEveryoneUpToDate() {
        for (Progress progress : progresses) {
            if (progress != null
                    && (progress.state() != Progress.State.REPLICATE
                            || progress.match() != log.lastIndex()
                            || progress.sentCommit() != log.lastIndex())) {
                return false;
            }
        }
        return true;
    }

    /** Reports the messages in flight to responsive members only, because the other members' windows never drain. */
    void reportGauges(GaugeSink gauges) {
        for (Progress progress : progresses) {
            if (progress != null
                    && raft.nowNs() - progress.heardAtNs() < raft.config().electionTimeoutNs()) {
                gauges.add("replicates_in_flight", progress.inflights().count());
                gauges.add("replicate_bytes_in_flight", progress.inflights().bytes());
            }
        }
    }

    /** Sends a round of heartbeats: to all members, or only to those that need one. */
    void sendHeartbeats(long readSequence, boolean toAll) {
        recordLastIndex();
        for (int i = 0; i < progresses.length; i++) {
            Progress progress = progresses[i];
            if (progress != null && mayContact(i) && (toAll || progress.needsHeartbeatRounds())) {
                if (progress.beginRound()) {
                    appends.checkForLoss(progress);
                }
                if (progress.match() == 0) {
                    invite(progress.id());
                } else if (progress.isRestoring() && progress.match() >= log.firstIndex() - 1) {
                    // Otherwise a member of an idle group would never report that its restore has ended.
                    appends.sendEmpty(progress, progress.match() + 1);
                }
                sendHeartbeat(progress, readSequence);
            }
        }
    }

    /** Invites a member that has acknowledged nothing, because its host may not have started the replica yet. */
    private void invite(long id) {
        Member member = replicas.membership().members().get(id);
        if (member != null && member.storeIncarnation() != 0) {
            raft.outbox()
                    .send(new Invite(
                            raft.groupId(),
                            raft.groupUid(),
                            raft.selfId(),
                            id,
                            raft.term(),
                            member.storeIncarnation()));
        }
    }

    /** Sends the heartbeats of a ReadIndex round to the voters marked in {@code chosen}, or to all if it is empty. */
    void askVoters(long readSequence, boolean[] chosen) {
        for (int i = 0; i < progresses.length; i++) {
            Progress progress = progresses[i];
            if (progress != null && replicas.isVoter(i) && (chosen.length == 0 || chosen[i])) {
                sendHeartbeat(progress, readSequence);
            }
        }
    }

    /**
     * The first voters, by position, that form a quorum with this replica; all eligible ones if they form none.
     *
     * @param readSequence a round that they must have answered; 0 for no condition
     * @param without the id of a voter to exclude; 0 for none
     */
    boolean[] readQuorum(long readSequence, long without) {
        boolean[] members = new boolean[progresses.length];
        for (int i = 0; i < members.length; i++) {
            members[i] = progresses[i] == null;
        }
        for (int i = 0; i < members.length; i++) {
            if (Quorum.isQuorumActive(members, replicas.incoming(), replicas.outgoing())) {
                break;
            }
            Progress progress = progresses[i];
            members[i] |= progress != null
                    && replicas.isVoter(i)
                    && progress.id() != without
                    && progress.readAnswered() >= readSequence;
        }
        return members;
    }

    /** Whether this replica and the member {@code id} together form a quorum. */
    boolean isQuorumWith(long id) {
        int position = replicas.positionOf(id);
        if (position < 0 || replicas.self() < 0) {
            return false;
        }
        boolean[] both = new boolean[progresses.length];
        both[position] = true;
        both[replicas.self()] = true;
        return Quorum.isQuorumActive(both, replicas.incoming(), replicas.outgoing());
    }

    /** True if all {@code members}, by position, have answered a ReadIndex round. */
    boolean haveAnswered(long readSequence, boolean[] members) {
        for (int i = 0; i < progresses.length; i++) {
            Progress progress = progresses[i];
            if (progress != null && members[i] && progress.readAnswered() < readSequence) {
                return false;
            }
        }
        return true;
    }

    /** Sends a heartbeat to the members that lack the commit index. */
    void sendCommitIndex(long readSequence) {
        for (Progress progress : progresses) {
            if (progress != null && progress.sentCommit() < commitFor(progress)) {
                sendHeartbeat(progress, readSequence);
            }
        }
    }

    /** Handles a rejected append by probing further back, skipping whole terms (thesis §3.5, last paragraph). */
    void onRejected(ReplicateReject message) {
        Progress progress = markActive(message.from());
        if (progress == null || !progress.isRejectionCurrent(message.rejectedIndex())) {
            raft.ignore(message, "stale rejection");
            return;
        }
        if (progress.state() != Progress.State.PROBE) {
            // A rejection can overtake acknowledgements, which wait for the disk. Entries that have arrived are not
            // resent.
            boolean hintMatches = message.hintIndex() < message.rejectedIndex()
                    && log.termAt(message.hintIndex()) == message.hintTerm();
            progress.becomeProbe(Math.max(progress.match(), hintMatches ? message.hintIndex() : 0) + 1);
            return;
        }
        long agreed = Math.min(
                log.lastIndexWithTermAtMost(message.hintIndex(), message.hintTerm()), message.rejectedIndex() - 1);
        agreed = Math.max(Math.min(agreed, message.hintIndex()), progress.match());
        if (agreed < log.firstIndex() - 1) {
            progress.needsSnapshot();
        } else {
            progress.becomeProbe(agreed + 1);
        }
    }

    /** Sends entries to every member, as far as its state and window allow. */
    void send() {
        for (int i = 0; i < progresses.length; i++) {
            Progress progress = progresses[i];
            if (progress != null && mayContact(i)) {
                appends.send(progress);
            }
        }
        appends.clearCache();
    }

    private void sendHeartbeat(Progress progress, long readSequence) {
        long commit = commitFor(progress);
        progress.sentCommit(commit);
        progress.markActiveByPulses(log.lastIndex(), raft.nowNs());
        progress.onHeartbeatSent(readSequence);
        raft.outbox()
                .send(new Heartbeat(
                        raft.groupId(),
                        raft.groupUid(),
                        raft.selfId(),
                        progress.id(),
                        raft.term(),
                        commit,
                        readSequence));
    }

    /** The commit index for a heartbeat, capped at the member's match index. */
    private long commitFor(Progress progress) {
        return Math.min(progress.match(), log.commit());
    }
}
