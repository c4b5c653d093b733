package io.flotilla.shards.events;

import io.flotilla.shards.Event;
import io.flotilla.shards.EventSink;
import io.flotilla.shards.PartitionMachine;

/** A sink that has a handler for each type of event. The service calls those, and not {@link #deliver}. */
public interface HandlerSink extends EventSink {
    /** The most keys whose handlers run at once on a server. */
    int concurrency();

    /** The number of handlers, which share that limit. */
    int types();

    /** @throws io.flotilla.FlotillaException.InvalidRequest if the handlers do not fit the service's entities */
    Routes routesFor(PartitionMachine entities);

    /** Finds the handlers of one service. It runs no code of the application. Thread safe. */
    @FunctionalInterface
    interface Routes {
        Route of(Event event);
    }

    /** What happens to one event. */
    sealed interface Route {}

    /** @param problem names the type of the event, and the remedy */
    record Missing(String problem) implements Route {}

    /** @param type names the handler in status, and differs from that of the other handlers */
    record Found(String type, boolean replies, Handler handler) implements Route {}

    /** Application code, which may block. */
    @FunctionalInterface
    interface Handler {
        /**
         * Returns the encoded reply, which the event's entity can handle; empty for none.
         *
         * @throws InvalidReply if the application's code has returned, but its reply cannot be stored
         */
        byte[] handle(Event event) throws Exception;
    }

    /** A failure that no repetition can cure. The application sees only its {@link #reason}. */
    final class InvalidReply extends Exception {
        private static final long serialVersionUID = 1;

        public final RuntimeException reason;

        public InvalidReply(RuntimeException reason) {
            super(reason);
            this.reason = reason;
        }
    }
}
