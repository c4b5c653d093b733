package io.flotilla.replica;

import io.flotilla.LeaderInfo;
import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEntry;
import io.flotilla.raft.RaftNode;
import org.jspecify.annotations.Nullable;

/**
 * Tells other threads, through the {@link ReplicaHandle}, how a replica stands after a turn. Owned by the step worker, which keeps here what it has told:
 * most turns of idle groups change nothing, and touch no shared memory.
 */
final class StatusPublisher {
    private final Replica replica;
    private final RaftNode raft;
    private final ReplicaHandle handle;
    private final ReplicaServices services;

    private @Nullable Membership membership;
    /** Index of the newest committed membership that was told; -1 before the first. */
    private long toldMembership = -1;

    private long term;
    private long leader;
    private long firstIndex;
    private long commitIndex;
    private long lastIndex;

    StatusPublisher(Replica replica, RaftNode raft, ReplicaHandle handle, ReplicaServices services) {
        this.replica = replica;
        this.raft = raft;
        this.handle = handle;
        this.services = services;
    }

    /** Tells what has changed. */
    @SuppressWarnings("ReferenceEquality") // another object is another membership, and this runs in every turn
    void publish() {
        if (leader != raft.leaderId() || term != raft.term()) {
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
        if (toldMembership != raft.membershipIndex()) {
            tellMembership();
        }
    }

    private void tellMembership() {
        MembershipEntry committed = raft.membershipAt(raft.commitIndex());
        if (committed != null && committed.index() != toldMembership) {
            toldMembership = committed.index();
            handle.publishCommitted(committed);
            services.onCommitted(replica, committed.membership());
        }
    }

    /** Tells that the replica takes no part, and knows no leader. */
    void publishFailure(String reason) {
        if (!handle.isRemoved()) {
            handle.publishRole("failed", "failed: " + reason);
        }
        handle.publishLeader(new LeaderInfo(replica.key().groupId(), 0, "", raft.term()));
    }
}
