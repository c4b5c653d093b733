package io.flotilla.shards;

import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Receives the events of {@link Partition#emit}, on the server that leads their group. Each event arrives at least
 * once, and the first deliveries of a key's events are in order. Use {@link Event#id} to recognize a repetition.
 *
 * <p>It runs on threads of its own, may block, and delays no command. Calls for different groups overlap, so it must be
 * thread safe. A group has one batch in flight. If a call fails or exceeds {@link ShardService.Builder#sinkTimeout},
 * its events are delivered again after a pause, in smaller batches, and the group's later events wait.
 *
 * @since 0.8
 */
@FunctionalInterface
public interface EventSink {
    /** Returns a stage that completes once all events of the batch are safe. They are then deleted. */
    CompletionStage<?> deliver(EventBatch batch) throws Exception;

    /** Returns a sink that passes on one event at a time, in order. */
    static EventSink forEach(Handler handler) {
        Objects.requireNonNull(handler, "handler");
        return batch -> {
            for (Event event : batch.events()) {
                handler.accept(event);
            }
            return CompletableFuture.completedFuture(true);
        };
    }

    /** Handles one event. */
    @FunctionalInterface
    interface Handler {
        /** Returns once the event is safe. After an exception, its whole batch is delivered again. */
        void accept(Event event) throws Exception;
    }
}
