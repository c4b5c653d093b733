package io.flotilla.engine.log;

import io.flotilla.engine.worker.ActiveReplicas;
import io.flotilla.replica.Replica;
import io.flotilla.replica.Scheduled.WorkList;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Syncs on-disk state machines one at a time. A state machine accepts no updates while it syncs, and concurrent flushes
 * to one disk wait for each other, so syncing all at once would stall every group for the total sync time. Owned by the
 * step worker.
 *
 * <p>The Raft log makes commands durable, so a sync only frees log and shortens a restart. Syncs that free little are
 * therefore paced: a few groups sync in each round, and thousands about once a minute.
 */
final class SyncQueue {
    /**
     * After this long the next sync starts anyway, because the current one may hang, or its replica may have stopped.
     */
    private static final long TIMEOUT_NS = 5_000_000_000L;

    /** A sync that has not started after this long gives up its turn, because an update may hang. */
    private static final long START_TIMEOUT_NS = 100_000_000L;

    /** The time between two paced syncs, unless the queue would then take longer than {@link #MAX_WAIT_NS}. */
    private static final long PACE_NS = 50_000_000L;

    private static final long MAX_WAIT_NS = 60_000_000_000L;

    /** Unused sync slots are kept for one round of compactions, because a round queues all its syncs at once. */
    private static final long SAVED_NS = 5_000_000_000L;

    private final ArrayDeque<Replica> urgent = new ArrayDeque<>();
    private final ArrayDeque<Replica> paced = new ArrayDeque<>();

    /** The greatest length of {@link #paced} since it was empty. */
    private int longestPaced;

    private long nextTurnNs = Long.MIN_VALUE;
    private boolean wasUrgent;
    private @Nullable Replica inProgress;
    private long sinceNs;

    /** Queues a sync that frees much log or space. */
    void addUrgent(Replica replica) {
        if (replica.setListed(WorkList.URGENT_SYNC, true)) {
            urgent.add(replica);
        }
    }

    void addPaced(Replica replica) {
        if (replica.setListed(WorkList.PACED_SYNC, true)) {
            longestPaced = paced.isEmpty() ? 1 : Math.max(longestPaced, paced.size() + 1);
            paced.add(replica);
        }
    }

    /** Called when a sync has succeeded or failed. */
    void onEnd(Replica replica, ActiveReplicas groups, long nowNs) {
        if (replica == inProgress) {
            inProgress = null;
            startNext(groups, nowNs);
        }
    }

    /** Starts the next sync, unless one is in progress. The two queues take turns, so that neither starves. */
    void startNext(ActiveReplicas groups, long nowNs) {
        if (inProgress != null && nowNs - sinceNs < (inProgress.isSyncWaiting() ? START_TIMEOUT_NS : TIMEOUT_NS)) {
            return;
        }
        sinceNs = nowNs;
        inProgress = null;
        for (int i = 0; i < 2 && inProgress == null; i++) {
            wasUrgent = !wasUrgent;
            inProgress = wasUrgent ? startFirst(urgent, WorkList.URGENT_SYNC, groups) : startPaced(groups, nowNs);
        }
    }

    private @Nullable Replica startPaced(ActiveReplicas groups, long nowNs) {
        Replica started = nextTurnNs <= nowNs ? startFirst(paced, WorkList.PACED_SYNC, groups) : null;
        if (started != null) {
            nextTurnNs = Math.max(nextTurnNs, nowNs - SAVED_NS) + Math.min(PACE_NS, MAX_WAIT_NS / longestPaced);
        }
        return started;
    }

    private static @Nullable Replica startFirst(ArrayDeque<Replica> queue, WorkList list, ActiveReplicas groups) {
        for (Replica replica = queue.poll(); replica != null; replica = queue.poll()) {
            replica.setListed(list, false);
            if (tryStart(replica, groups)) {
                return replica;
            }
        }
        return null;
    }

    /** Starts a sync now. Returns false if the replica needs none, or waits for one. */
    static boolean tryStart(Replica replica, ActiveReplicas groups) {
        boolean starts = groups.contains(replica)
                && replica.failure() == null
                && !replica.isSyncWaiting()
                && replica.requestSync();
        if (starts) {
            groups.touch(replica);
        }
        return starts;
    }
}
