package io.flotilla.replica;

import io.flotilla.codec.SessionEntry;
import io.flotilla.model.EntryKind;
import io.flotilla.raft.RoleKind;
import io.flotilla.request.FencedProposal;
import java.util.concurrent.TimeUnit;

/**
 * Lets a leader close the managed sessions that have had no command for a whole period, such as those of a host that
 * has restarted. It acts only after its replica has applied entries, so it wakes no group. The clock decides only when
 * the closing entry is proposed: whether a command runs still depends on the log alone. Owned by the step worker.
 */
final class SessionExpiry {
    private static final long PERIOD_NS = TimeUnit.MINUTES.toNanos(30);
    private static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(30);

    private long periodStartNs;
    /** An index that was committed when the period began. */
    private long periodStartIndex;

    SessionExpiry(long nowNs, long index) {
        this.periodStartNs = nowNs;
        this.periodStartIndex = index;
    }

    /** Call only while nothing is being applied. A follower keeps its period, so a new leader need not wait for one. */
    void onApplied(Replica replica, long appliedIndex, ReplicaServices services) {
        long nowNs = services.nowNs();
        if (nowNs - periodStartNs < PERIOD_NS || replica.raft().role() != RoleKind.LEADER) {
            return;
        }
        replica.handle().machine().forUnusedSessions(periodStartIndex, (id, token) -> {
            byte[] entry = SessionEntry.encode(SessionEntry.CLOSE, id, token, new byte[0]);
            // No caller waits. After a failure, the next period closes the session.
            var close = new FencedProposal(
                    replica.groupId(), replica.raft().term(), EntryKind.SESSION, entry, TIMEOUT_NS, 0);
            services.offer(close);
        });
        periodStartNs = nowNs;
        periodStartIndex = appliedIndex;
    }
}
