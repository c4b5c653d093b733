package io.flotilla.shards.testkit;

import io.flotilla.shards.Event;
import io.flotilla.shards.EventBatch;
import io.flotilla.shards.EventSink;
import io.flotilla.shards.PartitionMachine;
import io.flotilla.shards.events.HandlerSink;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/** Reports each event that a sink with typed handlers has accepted. */
record WatchedSink(HandlerSink handlers, Consumer<Event> onAccepted) implements HandlerSink {
    /** Watches a sink of either sort. */
    static EventSink of(EventSink sink, Consumer<Event> onAccepted) {
        return sink instanceof HandlerSink handlers
                ? new WatchedSink(handlers, onAccepted)
                : batch -> sink.deliver(batch).thenRun(() -> batch.events().forEach(onAccepted));
    }

    @Override
    public CompletionStage<?> deliver(EventBatch batch) throws Exception {
        return handlers.deliver(batch);
    }

    @Override
    public int concurrency() {
        return handlers.concurrency();
    }

    @Override
    public int types() {
        return handlers.types();
    }

    @Override
    public Routes routesFor(PartitionMachine entities) {
        Routes routes = handlers.routesFor(entities);
        return event -> watch(routes.of(event));
    }

    private Route watch(Route route) {
        if (!(route instanceof Found found)) {
            return route;
        }
        return new Found(found.type(), found.replies(), event -> {
            byte[] reply = found.handler().handle(event);
            onAccepted.accept(event);
            return reply;
        });
    }
}
