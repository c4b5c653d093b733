package io.flotilla.shards;

import io.flotilla.shards.format.EachEvent;
import java.util.Objects;
import java.util.concurrent.CompletionStage;

/**
 * Receives the events of {@link Partition#emit}, on the server that leads their group. Each event arrives at least
 * once, and the first deliveries of a key's events are in order. Use {@link Event#id} to recognize a repetition.
 *
 * <p>It runs on threads of its own, may block, and delays no command. Calls for different keys can overlap, so it
 * must be thread safe. If a call fails or exceeds {@link ShardService.Builder#sinkTimeout}, its events are delivered
 * again after a pause, in smaller batches. An event that keeps failing holds back only the later events of its key.
 *
 * <p>A sink of entities gets only the events that its build declares. Any other waits for a build that does.
 */
@FunctionalInterface
public interface EventSink {
    /** Returns a stage that completes once all events of the batch are safe. They are then deleted. */
    CompletionStage<?> deliver(EventBatch batch) throws Exception;

    /**
     * Returns a sink that passes on one event at a time, in order, and starts none once its batch {@linkplain
     * EventBatch#isCancelled is cancelled}. As a service's own sink, it records progress per event, and not per batch.
     */
    static EventSink forEach(Handler handler) {
        return new EachEvent(Objects.requireNonNull(handler, "handler"));
    }

    /** Handles one event. */
    @FunctionalInterface
    interface Handler {
        /** Returns once the event is safe. After an exception, the event is delivered again. */
        void accept(Event event) throws Exception;
    }

    /**
     * Handles an event that the sink keeps refusing; see {@link ShardService.Builder#undeliverableEvents}. The sink's
     * threading rules apply.
     */
    @FunctionalInterface
    interface FailureHandler {
        /** Returns once the event may be deleted. After an exception, the sink gets the event again. */
        void accept(Event event, Throwable lastFailure) throws Exception;
    }
}
