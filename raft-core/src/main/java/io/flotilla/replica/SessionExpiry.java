package io.flotilla.replica;

import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.SessionEntry;
import io.flotilla.raft.RaftNode;
import io.flotilla.raft.RoleKind;
import io.flotilla.request.FencedProposal;
import io.flotilla.request.Proposal;
import io.flotilla.rsm.ReplicaMachine;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Lets a leader close the managed sessions that have had no command for a whole period, such as those of a host that
 * has restarted. It acts only while its replica is awake, so it wakes no group. The clock decides only when
 * the closing entry is proposed: whether a command runs still depends on the log alone. Owned by the step worker.
 *
 * <p>A tag in the random token marks the managed sessions, whose owner can open another.
 */
final class SessionExpiry {
    private static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(30);

    /** A session may outlast its period by about this long. */
    private static final long MARK_INTERVAL_NS = SessionEntry.MANAGED_IDLE_NS / 3;

    /** The entries up to that index were committed by that time. */
    private record Mark(long timeNs, long index) {}

    /** The marks that have not been acted on, oldest first. A follower keeps them, so a new leader need not wait. */
    private final ArrayDeque<Mark> marks = new ArrayDeque<>(0);

    private long markedNs;
    private long markedIndex;
    /** The last applied index that was seen, and since when it is applied. */
    private long lastIndex;

    private long lastIndexNs;

    /** @param index a committed index */
    SessionExpiry(long nowNs, long index) {
        this.markedNs = nowNs;
        this.lastIndex = index;
        this.lastIndexNs = nowNs;
    }

    /**
     * Call it whenever the applied index has changed, and regularly while the replica is awake. A new leader first
     * applies the entries of earlier terms, which may use any session.
     */
    boolean isDue(RaftNode raft, long appliedIndex, long nowNs) {
        if (nowNs - markedNs >= MARK_INTERVAL_NS && lastIndex > markedIndex) {
            marks.add(new Mark(lastIndexNs, lastIndex));
            markedNs = lastIndexNs;
            markedIndex = lastIndex;
        }
        if (appliedIndex > lastIndex) {
            lastIndex = appliedIndex;
            lastIndexNs = nowNs;
        }
        if (!isOld(marks.peekFirst(), nowNs)) {
            return false;
        }
        Mark newest = marks.removeFirst();
        while (isOld(marks.peekFirst(), nowNs)) {
            newest = marks.removeFirst();
        }
        marks.addFirst(newest);
        return raft.role() == RoleKind.LEADER && raft.termAt(appliedIndex) == raft.term();
    }

    private static boolean isOld(@Nullable Mark mark, long nowNs) {
        return mark != null && nowNs - mark.timeNs >= SessionEntry.MANAGED_IDLE_NS;
    }

    /**
     * Returns the closing entries, once {@link #isDue}. If one fails, the next mark closes its session. Call only while
     * nothing is being applied.
     */
    List<Proposal> takeClosings(RaftNode raft, ReplicaMachine machine, long nowNs) {
        long index = marks.removeFirst().index;
        List<Proposal> closings = new ArrayList<>(0);
        machine.forUnusedSessions(index, (id, token) -> {
            byte[] entry = SessionEntry.encode(SessionEntry.CLOSE, id, token, new byte[0]);
            closings.add(
                    new FencedProposal(raft.key().groupId(), raft.term(), EntryKind.SESSION, entry, TIMEOUT_NS, 0));
        });
        if (!closings.isEmpty() && marks.isEmpty()) {
            marks.add(new Mark(nowNs, index));
        }
        return closings;
    }
}
