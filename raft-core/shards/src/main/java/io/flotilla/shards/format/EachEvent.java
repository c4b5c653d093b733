package io.flotilla.shards.format;

import io.flotilla.shards.Event;
import io.flotilla.shards.EventBatch;
import io.flotilla.shards.EventSink;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The result of {@link EventSink#forEach}. The relay calls its handler directly, and so learns how far a batch has
 * come.
 */
public record EachEvent(EventSink.Handler handler) implements EventSink {
    @Override
    public CompletionStage<?> deliver(EventBatch batch) throws Exception {
        for (Event event : batch.events()) {
            if (batch.isCancelled()) {
                throw new CancellationException("the batch was given up");
            }
            handler.accept(event);
        }
        return CompletableFuture.completedFuture(true);
    }
}
