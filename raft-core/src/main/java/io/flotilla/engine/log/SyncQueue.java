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
    /** A sync that takes longer may hang, or its replica be gone: the next is begun beside it. */
    private static final long PATIENCE_NS = 5_000_000_000L;

    private final ArrayDeque<Replica> due = new ArrayDeque<>();
    private @Nullable Replica underWay;
    private long sinceNs;

    void add(Replica replica) {
        if (replica.setListed(WorkList.SYNC, true)) {
            due.add(replica);
        }
    }

    /** The sync of a machine has ended, well or not. */
    void onEnd(Replica replica, ActiveReplicas groups, long nowNs) {
        if (replica == underWay) {
            underWay = null;
            next(groups, nowNs);
        }
    }

    /** Lets the next one sync that has something to sync, unless one is under way. */
    void next(ActiveReplicas groups, long nowNs) {
        if (underWay != null && nowNs - sinceNs < PATIENCE_NS) {
            return;
        }
        underWay = null;
        for (Replica replica = due.poll(); replica != null; replica = due.poll()) {
            replica.setListed(WorkList.SYNC, false);
            if (groups.isHere(replica) && replica.failure() == null && replica.requestSync()) {
                underWay = replica;
                sinceNs = nowNs;
                groups.touch(replica);
                return;
            }
        }
    }
}
