package io.flotilla.replica;

import io.flotilla.raft.RaftNode;
import io.flotilla.raft.RoleKind;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Decides where in the apply order a {@link io.flotilla.statemachine.LeaderAware} state machine gets its callbacks.
 * {@code onLeaderStart} follows the first entry of the leader's term; {@code onLeaderStop} is due at once. Owned by the
 * step worker.
 */
final class LeaderEvents {
    /** A call of {@code onLeaderStart} or {@code onLeaderStop}. */
    record Event(long term, boolean started) {
        @Override
        public String toString() {
            return (started ? "onLeaderStart(" : "onLeaderStop(") + term + ")";
        }
    }

    private record WonTerm(long term, long firstIndex) {}

    private final RaftNode raft;
    /** The terms that this replica has won and not yet passed to {@code onLeaderStart}, in log order. */
    private final ArrayDeque<WonTerm> unreported = new ArrayDeque<>(1);

    private long lastWonTerm;
    /** The term that was passed to {@code onLeaderStart} but not yet to {@code onLeaderStop}; 0 for none. */
    private long startedTerm;

    LeaderEvents(RaftNode raft) {
        this.raft = raft;
    }

    /** Records the current term if this replica has just become its leader. */
    void onLeadership() {
        if (raft.role() != RoleKind.LEADER || raft.term() == lastWonTerm) {
            return;
        }
        lastWonTerm = raft.term();
        long firstIndex = raft.lastIndex();
        while (raft.termAt(firstIndex - 1) == lastWonTerm) {
            firstIndex--;
        }
        while (!unreported.isEmpty() && isOverwritten(unreported.getLast())) {
            unreported.removeLast();
        }
        unreported.add(new WonTerm(lastWonTerm, firstIndex));
    }

    private boolean isOverwritten(WonTerm won) {
        return raft.termAt(won.firstIndex) != won.term;
    }

    /** The last index that may be applied before the next {@code onLeaderStart}. */
    long applyLimit() {
        return unreported.isEmpty() ? Long.MAX_VALUE : unreported.getFirst().firstIndex;
    }

    /** Returns the event that is due before the entry after {@code applied}; null if there is none. */
    @Nullable
    Event take(long applied) {
        if (startedTerm != 0) {
            return raft.role() == RoleKind.LEADER && raft.term() == startedTerm ? null : takeStop();
        }
        if (applied < applyLimit()) {
            return null;
        }
        WonTerm won = unreported.remove();
        startedTerm = isOverwritten(won) ? 0 : won.term;
        return startedTerm == 0 ? null : new Event(startedTerm, true);
    }

    /**
     * Ends the leadership that was reported as started, and returns its stop event; null if there is no such
     * leadership.
     */
    @Nullable
    Event takeStop() {
        Event stop = startedTerm == 0 ? null : new Event(startedTerm, false);
        startedTerm = 0;
        return stop;
    }
}
