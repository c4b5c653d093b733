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
 */
final class SyncQueue {
    /**
     * After this long the next sync starts anyway, because the current one may hang, or its replica may have stopped.
     */
    private static final long TIMEOUT_NS = 5_000_000_000L;

    /** A sync that has not started after this long gives up its turn, because an update may hang. */
    private static final long START_TIMEOUT_NS = 100_000_000L;

    private final ArrayDeque<Replica> due = new ArrayDeque<>();
    private @Nullable Replica inProgress;
    private long sinceNs;

    void add(Replica replica) {
        if (replica.setListed(WorkList.SYNC, true)) {
            due.add(replica);
        }
    }

    /** Called when a sync has succeeded or failed. */
    void onEnd(Replica replica, ActiveReplicas groups, long nowNs) {
        if (replica == inProgress) {
            inProgress = null;
            startNext(groups, nowNs);
        }
    }

    /** Starts the next sync, unless one is in progress. */
    void startNext(ActiveReplicas groups, long nowNs) {
        if (inProgress != null && nowNs - sinceNs < (inProgress.isSyncWaiting() ? START_TIMEOUT_NS : TIMEOUT_NS)) {
            return;
        }
        inProgress = null;
        for (Replica replica = due.poll(); replica != null; replica = due.poll()) {
            replica.setListed(WorkList.SYNC, false);
            if (groups.contains(replica)
                    && replica.failure() == null
                    && !replica.isSyncWaiting()
                    && replica.requestSync()) {
                inProgress = replica;
                sinceNs = nowNs;
                groups.touch(replica);
                return;
            }
        }
    }
}
