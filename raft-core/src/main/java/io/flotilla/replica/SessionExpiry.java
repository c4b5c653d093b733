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
 * has restarted. It acts only while its replica is awake, so it wakes no group. The clock decides only when
 * the closing entry is proposed: whether a command runs still depends on the log alone. Owned by the step worker.
 *
 * <p>A tag in the random token marks the managed sessions, whose owner can open another.
 */
final class SessionExpiry {
    private static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(30);

    private long periodStartNs;
    /** An index that was committed when the period began. */
    private long periodStartIndex;

    /** The last applied index that was seen, and since when it is applied. */
    private long lastIndex;

    private long lastIndexNs;

    SessionExpiry(long nowNs, long index) {
        this.lastIndex = index;
        this.lastIndexNs = nowNs;
        this.periodStartNs = nowNs;
        this.periodStartIndex = index;
    }

    /**
     * Call it whenever the applied index has changed, and regularly while the replica is awake. A follower keeps its
     * period, so a new leader need not wait for one. It first applies the entries of earlier terms, which may use any
     * session.
     */
    boolean isDue(RaftNode raft, long appliedIndex, long nowNs) {
        if (nowNs - lastIndexNs >= SessionEntry.MANAGED_IDLE_NS && lastIndex > periodStartIndex) {
            // No session was used for a whole period, for example while the group slept.
            periodStartNs = lastIndexNs;
            periodStartIndex = lastIndex;
        }
        if (appliedIndex > lastIndex) {
            lastIndex = appliedIndex;
            lastIndexNs = nowNs;
        }
        return nowNs - periodStartNs >= SessionEntry.MANAGED_IDLE_NS
                && raft.role() == RoleKind.LEADER
                && raft.termAt(appliedIndex) == raft.term();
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
