package io.flotilla.shards.events;

import io.flotilla.shards.client.ShardCalls;
import io.flotilla.shards.machine.LeaderTask;
import io.flotilla.shards.partition.EventTable;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Deletes the events that the sink has accepted, while the local replica leads. Thread safe. */
final class EventDeletions {
    /** Keeps deletions a small part of the log. A new leader delivers the events of this time again. */
    private static final long EVERY_MS = 250;

    private static final int BATCH = 4_096;
    private static final int MAX_UNDELETED = 4 * BATCH;

    final LeaderTask task;

    private final long group;
    private final EventRelay.Context context;

    /** Guarded by this. The receipts stay valid when the leadership changes. */
    private final List<byte[]> undeleted = new ArrayList<>();

    EventDeletions(long group, EventRelay.Context context) {
        this.group = group;
        this.context = context;
        this.task = new LeaderTask(context.scheduler(), this::delete);
    }

    synchronized boolean isFull() {
        return undeleted.size() >= MAX_UNDELETED;
    }

    void add(List<byte[]> receipts) {
        if (!receipts.isEmpty()) {
            synchronized (this) {
                undeleted.addAll(receipts);
            }
            task.wake();
        }
    }

    private CompletableFuture<Long> delete() {
        List<byte[]> receipts;
        synchronized (this) {
            receipts = List.copyOf(undeleted.subList(0, Math.min(BATCH, undeleted.size())));
        }
        if (receipts.isEmpty()) {
            return CompletableFuture.completedFuture(LeaderTask.IDLE);
        }
        return context.host()
                .get()
                .propose(group, EventTable.deletion(receipts), context.timeout())
                .thenApply(result -> {
                    ShardCalls.open(group, result.data());
                    int left;
                    synchronized (this) {
                        undeleted.subList(0, receipts.size()).clear();
                        left = undeleted.size();
                    }
                    task.holdOff(left >= BATCH ? 0 : EVERY_MS);
                    return left > 0 ? 0 : LeaderTask.IDLE;
                });
    }
}
