package io.flotilla.shards.events;

import io.flotilla.shards.Event;
import io.flotilla.shards.EventSink;
import io.flotilla.shards.client.ShardCalls;
import io.flotilla.shards.format.Envelope;
import io.flotilla.shards.format.Ranges;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.machine.LeaderTask;
import io.flotilla.shards.partition.EventTable;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** One of a relay's sequences of batches. A lane has one batch in flight. Thread safe. */
final class Lane {
    final LeaderTask task;

    private final long group;
    private final EventRelay.Context context;
    private final AtomicInteger blockedCalls = new AtomicInteger();

    /** The cancellation state of one batch, tracked from the start of its read. */
    private static final class Round {
        volatile boolean cancelled;
        Ranges left = Ranges.EMPTY;
        List<byte[]> keys = List.of();

        void cancelIfMoved() {
            if (!left.equals(Ranges.EMPTY) && keys.stream().anyMatch(key -> left.at(RowKeys.hash(key)) == Ranges.IN)) {
                cancelled = true;
            }
        }
    }

    // Guarded by this.
    private Round round = new Round();
    private boolean leading;

    /** A log index that every read must reflect. */
    private long newestIndex;

    Lane(long group, EventRelay.Context context, Supplier<CompletableFuture<Long>> work) {
        this.group = group;
        this.context = context;
        this.task = new LeaderTask(context.scheduler(), work);
    }

    void start() {
        synchronized (this) {
            leading = true;
        }
        task.start();
    }

    void stop() {
        synchronized (this) {
            leading = false;
            round.cancelled = true;
        }
        task.stop();
    }

    synchronized void onApplied(long index) {
        newestIndex = index;
    }

    synchronized void onKeysLeft(Ranges hashes, long index) {
        newestIndex = index;
        round.left = round.left.with(hashes.of(Ranges.IN), Ranges.IN);
        round.cancelIfMoved();
    }

    /** Reads a page and handles it, once there is memory for it. The handler returns the pause until the next round. */
    CompletableFuture<Long> read(byte[] query, Function<EventTable.Page, CompletableFuture<Long>> handler) {
        return context.sink().inTurn(() -> readNow(query, handler));
    }

    /** As {@link #read}, for a caller that has a slot, which bounds the memory. */
    CompletableFuture<Long> readNow(byte[] query, Function<EventTable.Page, CompletableFuture<Long>> handler) {
        long index;
        synchronized (this) {
            round = new Round();
            round.cancelled = !leading;
            index = newestIndex;
        }
        return context.host()
                .get()
                .reads()
                .atIndex(group, index, query, context.timeout())
                .thenCompose(answer -> Envelope.isRefusal((byte[]) answer)
                        ? CompletableFuture.completedFuture(
                                LeaderTask.IDLE) // the end of the hold or the reconciliation wakes it
                        : handler.apply(EventTable.decode(ShardCalls.open(group, (byte[]) answer))));
    }

    /** Delivers events of the page that was read last. */
    CompletableFuture<SinkCalls.Delivered> deliver(List<Event> events) {
        return deliverKnown(
                events, known -> context.sink().deliver(known, context.shards().get(), blockedCalls, begin(known)));
    }

    /** As {@link #deliver}, for a parked key; see {@link SinkCalls#retry}. */
    CompletableFuture<SinkCalls.Delivered> retry(
            @Nullable EventSink target, List<Event> events, AtomicInteger blockedOfKey) {
        return retry(target, events, blockedOfKey, () -> false);
    }

    /** @param mustPause cancels the batch too */
    CompletableFuture<SinkCalls.Delivered> retry(
            @Nullable EventSink target, List<Event> events, AtomicInteger blockedOfKey, BooleanSupplier mustPause) {
        return deliverKnown(events, known -> {
            BooleanSupplier cancelled = begin(known);
            return context.sink()
                    .retry(
                            target,
                            known,
                            context.shards().get(),
                            blockedCalls,
                            blockedOfKey,
                            () -> cancelled.getAsBoolean() || mustPause.getAsBoolean());
        });
    }

    /** Ends a batch before its first event that this build may not deliver. That event then parks its key. */
    private CompletableFuture<SinkCalls.Delivered> deliverKnown(
            List<Event> events, Function<List<Event>, CompletableFuture<SinkCalls.Delivered>> delivery) {
        for (int i = 0; i < events.size(); i++) {
            String obstacle = context.obstacle().apply(events.get(i));
            if (!obstacle.isEmpty()) {
                return i > 0
                        ? delivery.apply(events.subList(0, i))
                        : CompletableFuture.completedFuture(new SinkCalls.Delivered(0, obstacle, null, true, 0));
            }
        }
        return delivery.apply(events);
    }

    /** Returns the cancellation of a batch with these events. */
    private synchronized BooleanSupplier begin(List<Event> events) {
        Round current = round;
        current.keys = events.stream().map(event -> event.key().clone()).toList();
        current.cancelIfMoved();
        return () -> current.cancelled;
    }
}
