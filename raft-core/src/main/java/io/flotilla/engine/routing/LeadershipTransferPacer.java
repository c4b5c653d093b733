package io.flotilla.engine.routing;

import io.flotilla.raft.RoleKind;
import io.flotilla.replica.Replica;
import io.flotilla.request.TransferRequest;
import java.util.ArrayList;
import java.util.List;

/**
 * Limits the leadership transfers that callers have in progress on a step worker. Each is an election, and thousands at
 * once would time out in the queues and leave their groups without a leader. Owned by the step worker.
 */
final class LeadershipTransferPacer {
    private final int limit;
    private final List<Replica> running = new ArrayList<>();

    LeadershipTransferPacer(int limit) {
        this.limit = limit;
    }

    int limit() {
        return limit;
    }

    boolean hasCapacity() {
        return running.size() < limit;
    }

    /**
     * Counts the transfer against the limit if it will start an election. Returns false if the transfer has to wait.
     */
    boolean tryStart(Replica replica, TransferRequest request, boolean othersWait) {
        if (replica.raft().role() != RoleKind.LEADER
                || request.target() == replica.key().replicaId()
                || replica.hasTransfer()) {
            return true;
        }
        if (!hasCapacity() && !othersWait) {
            removeFinished();
        }
        return hasCapacity() && running.add(replica);
    }

    void removeFinished() {
        running.removeIf(replica -> !replica.isActive() || !replica.hasTransfer());
    }
}
