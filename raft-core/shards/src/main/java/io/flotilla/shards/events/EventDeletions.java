package io.flotilla.shards.events;

import io.flotilla.Routing;
import io.flotilla.shards.client.ShardCalls;
import io.flotilla.shards.machine.LeaderTask;
import io.flotilla.shards.partition.HandledEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Deletes the events that the sink has accepted, and stores their replies, in order, while the local replica leads.
 * Thread safe.
 */
final class EventDeletions {
    /** Keeps deletions a small part of the log. A new leader delivers the events of this time again. */
    private static final long EVERY_MS = 250;
    /** The same while entities wait for replies. */
    private static final long REPLIES_EVERY_MS = 10;

    private static final int BATCH = 4_096;
    private static final int MAX_UNDELETED = 4 * BATCH;
    /** An entry ends after this many bytes of replies, plus one reply. */
    private static final int BATCH_BYTES = 256 << 10;

    final LeaderTask task;
    private final long group;
    private final EventRelay.Context context;
    // Guarded by this. The receipts stay valid when the leadership changes.
    private final List<HandledEvent> undeleted = new ArrayList<>();
    private long replyBytes;

    EventDeletions(long group, EventRelay.Context context) {
        this.group = group;
        this.context = context;
        this.task = new LeaderTask(context.scheduler(), this::delete);
    }

    synchronized boolean isFull() {
        return undeleted.size() >= MAX_UNDELETED || replyBytes >= 4L * BATCH_BYTES;
    }

    synchronized boolean isEmpty() {
        return undeleted.isEmpty();
    }

    void add(List<byte[]> receipts) {
        if (!receipts.isEmpty()) {
            synchronized (this) {
                receipts.forEach(receipt -> undeleted.add(HandledEvent.withoutReply(receipt)));
            }
            task.wake();
        }
    }

    void addHandled(HandledEvent event) {
        synchronized (this) {
            undeleted.add(event);
            replyBytes += event.reply().length;
        }
        task.wake();
    }

    private CompletableFuture<Long> delete() {
        List<HandledEvent> batch = nextBatch();
        if (batch.isEmpty()) {
            return CompletableFuture.completedFuture(LeaderTask.IDLE);
        }
        long bytes = batch.stream().mapToLong(each -> each.reply().length).sum();
        return context.host()
                .get()
                .propose(group, HandledEvent.encode(batch), context.timeout(), Routing.FORWARD)
                .thenApply(result -> {
                    ShardCalls.open(group, result.data());
                    int left;
                    boolean hasReplies;
                    synchronized (this) {
                        undeleted.subList(0, batch.size()).clear();
                        hasReplies = replyBytes > 0;
                        replyBytes -= bytes;
                        left = undeleted.size();
                    }
                    task.holdOff(left >= BATCH ? 0 : hasReplies ? REPLIES_EVERY_MS : EVERY_MS);
                    return left > 0 ? 0 : LeaderTask.IDLE;
                });
    }

    private synchronized List<HandledEvent> nextBatch() {
        int count = 0;
        for (long bytes = 0; count < Math.min(BATCH, undeleted.size()) && bytes < BATCH_BYTES; count++) {
            bytes += undeleted.get(count).reply().length;
        }
        return List.copyOf(undeleted.subList(0, count));
    }
}
