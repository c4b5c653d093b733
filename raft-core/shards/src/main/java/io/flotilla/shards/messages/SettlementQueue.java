package io.flotilla.shards.messages;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.flotilla.shards.ShardScheduler;
import io.flotilla.shards.format.Settlement;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Collects the verdicts of all receiving groups, and stores them in the sender, one entry at a time. Thread safe. */
final class SettlementQueue {
    /** Verdicts wait this long for further ones. */
    private static final long SETTLE_AFTER_MS = 250;

    /** An entry ends after this many bytes, plus the verdicts of one page. */
    private static final int ENTRY_BYTES = 128 << 10;

    private static final long NEVER = Long.MAX_VALUE;

    private record Waiting(List<Settlement> settlements, int bytes, long dueMs, CompletableFuture<Void> stored) {}

    private final ShardScheduler scheduler;
    private final Function<byte[], CompletableFuture<?>> proposer;

    // Guarded by this.
    private final ArrayDeque<Waiting> waiting = new ArrayDeque<>();
    private int waitingBytes;
    private boolean running;
    private boolean hasTimer;

    SettlementQueue(ShardScheduler scheduler, Function<byte[], CompletableFuture<?>> proposer) {
        this.scheduler = scheduler;
        this.proposer = proposer;
    }

    /** Whether the next entry is full, so that the relay should read no further page. */
    synchronized boolean isFull() {
        return waitingBytes >= ENTRY_BYTES;
    }

    /** Also completes if a held or unreconciled group has refused the entry. That group sends the items again. */
    CompletableFuture<Void> submit(List<Settlement> settlements, boolean urgent) {
        Waiting added = new Waiting(
                settlements,
                settlements.stream().mapToInt(Settlement::estimateBytes).sum(),
                scheduler.nowMs() + (urgent ? 0 : SETTLE_AFTER_MS),
                new CompletableFuture<>());
        synchronized (this) {
            waiting.add(added);
            waitingBytes += added.bytes;
        }
        proposeIfDue();
        return added.stored;
    }

    private void proposeIfDue() {
        List<Waiting> batch = takeIfDue();
        if (batch.isEmpty()) {
            return;
        }
        var unused = completedFuture(batch.stream()
                        .flatMap(each -> each.settlements.stream())
                        .toList())
                .thenCompose(all -> proposer.apply(Settlement.encode(all)))
                .whenComplete((result, failure) -> {
                    synchronized (this) {
                        running = false;
                    }
                    proposeIfDue();
                    for (Waiting each : batch) {
                        if (failure == null) {
                            each.stored.complete(null);
                        } else {
                            each.stored.completeExceptionally(failure);
                        }
                    }
                });
    }

    @SuppressWarnings("MixedMutabilityReturnType") // callers only read it
    private synchronized List<Waiting> takeIfDue() {
        if (running || waiting.isEmpty()) {
            return List.of();
        }
        long waitMs = waiting.stream().mapToLong(Waiting::dueMs).min().orElse(NEVER) - scheduler.nowMs();
        if (waitMs > 0 && !isFull()) {
            if (!hasTimer) { // a timer that is set is earlier
                hasTimer = true;
                scheduler.schedule(waitMs, this::onTimer);
            }
            return List.of();
        }
        running = true;
        List<Waiting> batch = new ArrayList<>();
        for (int before = waitingBytes; !waiting.isEmpty() && before - waitingBytes < ENTRY_BYTES; ) {
            waitingBytes -= waiting.element().bytes;
            batch.add(waiting.remove());
        }
        return batch;
    }

    private void onTimer() {
        synchronized (this) {
            hasTimer = false;
        }
        proposeIfDue();
    }
}
