package io.flotilla.replica;

import io.flotilla.codec.SessionEntry;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.raft.RaftNode;
import io.flotilla.raft.RoleKind;
import io.flotilla.request.FencedProposal;
import io.flotilla.request.Proposal;
import io.flotilla.rsm.ReplicaMachine;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Lets a leader close the managed sessions that have had no command for a whole period, such as those of a host that
 * has restarted. It acts only after its replica has applied entries, so it wakes no group. The clock decides only when
 * the closing entry is proposed: whether a command runs still depends on the log alone. Owned by the step worker.
 *
 * <p>A tag in the random token marks the managed sessions, whose owner can open another.
 */
final class SessionExpiry {
    private static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(30);

    private long periodStartNs;
    /** An index that was committed when the period began. */
    private long periodStartIndex;

    SessionExpiry(long nowNs, long index) {
        this.periodStartNs = nowNs;
        this.periodStartIndex = index;
    }

    /** A follower keeps its period, so a new leader need not wait for one. */
    boolean isDue(RaftNode raft, long nowNs) {
        return nowNs - periodStartNs >= SessionEntry.MANAGED_IDLE_NS && raft.role() == RoleKind.LEADER;
    }

    /**
     * Returns the closing entries. If one fails, the next period closes its session. Call only while nothing is being
     * applied.
     */
    List<Proposal> endPeriod(RaftNode raft, ReplicaMachine machine, long nowNs) {
        List<Proposal> closings = new ArrayList<>(0);
        machine.forUnusedSessions(periodStartIndex, (id, token) -> {
            byte[] entry = SessionEntry.encode(SessionEntry.CLOSE, id, token, new byte[0]);
            closings.add(
                    new FencedProposal(raft.key().groupId(), raft.term(), EntryKind.SESSION, entry, TIMEOUT_NS, 0));
        });
        periodStartNs = nowNs;
        periodStartIndex = machine.appliedIndex();
        return closings;
    }
}
