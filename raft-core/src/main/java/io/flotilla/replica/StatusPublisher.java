package io.flotilla.replica;

import io.flotilla.LeaderInfo;
import io.flotilla.ProblemKind;
import io.flotilla.ReplicaRole;
import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEntry;
import io.flotilla.raft.RaftNode;
import io.flotilla.raft.RoleKind;
import io.flotilla.raft.Serving;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Publishes the state of a replica to its {@link ReplicaHandle}. It remembers the last values, so that an iteration
 * without changes touches no shared memory. Owned by the step worker.
 */
final class StatusPublisher {
    private final Replica replica;
    private final RaftNode raft;
    private final ReplicaHandle handle;
    private final ReplicaServices services;

    private @Nullable Membership membership;
    /** The index of the last committed membership that was published; -1 before the first. */
    private long publishedMembershipIndex = -1;

    private long term;
    private long leader;
    private long firstIndex;
    private long commitIndex;
    private long lastIndex;
    private long awaitedIndex = Long.MAX_VALUE;
    private long awaitedSinceNs;
    /** The commit index at which the replica waits for its store or a quorum; -1 while it does not. */
    private long pendingIndex = -1;

    private long pendingSinceNs;

    StatusPublisher(Replica replica, RaftNode raft, ReplicaHandle handle, ReplicaServices services) {
        this.replica = replica;
        this.raft = raft;
        this.handle = handle;
        this.services = services;
    }

    @SuppressWarnings("ReferenceEquality") // comparing by identity is enough, and this runs in every iteration
    void publish() {
        if (leader != raft.leaderId() || term != raft.term()) {
            if (leader != 0 && raft.leaderId() == 0 && raft.term() > term) { // a silent leader is lost within its term
                handle.onLeaderLost(services.nowNs());
            }
            leader = raft.leaderId();
            term = raft.term();
            String host = leader == 0 ? "" : replica.hostOf(leader);
            handle.publishLeader(new LeaderInfo(replica.key().groupId(), leader, host, term));
        }
        if (membership != raft.membership()) {
            membership = raft.membership();
            handle.publishMembership(membership, raft.membershipIndex());
        }
        long moved =
                (raft.firstIndex() ^ firstIndex) | (raft.lastIndex() ^ lastIndex) | (raft.commitIndex() ^ commitIndex);
        if (moved != 0) {
            firstIndex = raft.firstIndex();
            commitIndex = raft.commitIndex();
            lastIndex = raft.lastIndex();
            handle.publishIndexes(firstIndex, commitIndex, lastIndex);
        }
        if (publishedMembershipIndex != raft.membershipIndex()) {
            publishCommittedMembership();
        }
    }

    private void publishCommittedMembership() {
        MembershipEntry committed = raft.membershipAt(raft.commitIndex());
        if (committed != null && committed.index() != publishedMembershipIndex) {
            publishedMembershipIndex = committed.index();
            handle.publishCommitted(committed);
            services.onCommitted(replica, committed.membership());
        }
    }

    /**
     * Publishes the role, the symptoms and the match indexes.
     *
     * @param override replaces the usual symptoms; null for none
     */
    void publishRole(@Nullable Symptom override, LagMonitor lag, long nowNs) {
        if (handle.awaitsUpgrade()) {
            handle.publishPhase(
                    ReplicaPhase.AWAITING_UPGRADE, ProblemKind.NEEDS_UPGRADE, "waiting: " + handle.missingUpgrade());
        } else {
            List<Symptom> symptoms = override != null ? List.of(override) : replica.symptoms(nowNs);
            boolean advances = isAdvancing(nowNs) && override == null && !lag.cannotServe();
            if (!hasCommitStalled(symptoms, nowNs) && !advances) {
                // Another fault makes the symptoms problems, but a busy group always has entries in flight.
                symptoms = symptoms.stream()
                        .filter(each -> each.kind() != ProblemKind.COMMIT_PENDING)
                        .toList();
            }
            handle.publishPhase(
                    replica.isInstalling() ? ReplicaPhase.INSTALLING : ReplicaPhase.RUNNING,
                    replica.isInstalling() ? ReplicaRole.INSTALLING : role(),
                    symptoms,
                    symptoms.isEmpty() || advances);
        }
        handle.publishMatched(raft.matched());
    }

    private ReplicaRole role() {
        return switch (handle.isWitness() ? RoleKind.WITNESS : raft.role()) {
            case FOLLOWER -> ReplicaRole.FOLLOWER;
            case PRE_CANDIDATE -> ReplicaRole.PRE_CANDIDATE;
            case CANDIDATE -> ReplicaRole.CANDIDATE;
            case LEADER -> ReplicaRole.LEADER;
            case LEARNER -> ReplicaRole.LEARNER;
            case WITNESS -> ReplicaRole.WITNESS;
        };
    }

    /** Whether the protocol has no fault, and has waited for nothing for an election timeout. Call it periodically. */
    private boolean isAdvancing(long nowNs) {
        long index = raft.serving().awaitedIndex(nowNs);
        if (index != awaitedIndex) {
            awaitedIndex = index;
            awaitedSinceNs = nowNs;
        }
        return index == Long.MAX_VALUE
                || (index != Serving.FAULT && nowNs - awaitedSinceNs < replica.electionTimeoutNs());
    }

    /** Whether entries have waited for an election timeout, in which nothing was committed. Call it periodically. */
    private boolean hasCommitStalled(List<Symptom> symptoms, long nowNs) {
        long index =
                symptoms.stream().anyMatch(each -> each.kind() == ProblemKind.COMMIT_PENDING) ? raft.commitIndex() : -1;
        if (index != pendingIndex) {
            pendingIndex = index;
            pendingSinceNs = nowNs;
        }
        return index >= 0 && nowNs - pendingSinceNs >= replica.electionTimeoutNs();
    }

    /** Publishes that the replica is disabled and knows no leader. */
    void publishFailure(ProblemKind kind, String reason) {
        if (!handle.isRemoved()) {
            handle.publishFailure(kind, reason);
        }
        handle.publishLeader(new LeaderInfo(replica.key().groupId(), 0, "", raft.term()));
    }
}
