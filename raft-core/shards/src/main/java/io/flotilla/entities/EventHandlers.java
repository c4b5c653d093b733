package io.flotilla.entities;

import io.flotilla.FlotillaException;
import io.flotilla.shards.EventSink;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;

/**
 * A sink with one handler for each event of a service's entities. A handler may block, and may answer its entity.
 *
 * <pre>{@code
 * EventHandlers handlers = EventHandlers.builder()
 *         .reply(Booking.Charge.class, (charge, event) -> new Booking.Paid(provider.charge(event.id(), charge)))
 *         .on(Booking.Confirmed.class, (confirmed, event) -> mail.send(event.entityId()))
 *         .build();
 * ShardService service = ShardService.builder(stores, entities).sink(handlers).build();
 * }</pre>
 *
 * <p>Different ids run concurrently, on threads of the service. The events of one id run one at a time, in order. A
 * planned change of leader waits for the running handlers. After any other, a former leader's repetition of an event
 * can end after later ones. <b>A handler runs at least once,</b> so pass {@link EmittedEvent#id} to the other system as
 * its idempotency key. If it throws or exceeds the sink's timeout, it runs again after a pause. An event without a
 * handler waits, and status names it. The later events of its id wait in both cases.
 *
 * <p>Pass this object itself to the service or the test kit: {@link #deliver} throws, because it could store no reply.
 * Immutable and thread safe, and not to be implemented by applications.
 */
public interface EventHandlers extends EventSink {
    /** The highest {@linkplain Builder#concurrency concurrency}. */
    int MAX_CONCURRENCY = 1_024;

    static Builder builder() {
        return new Builder();
    }

    /** Handles one type of event. It must be thread safe. */
    @FunctionalInterface
    interface Handler<E extends Event> {
        /** Returns once the event may be deleted. */
        void accept(E record, EmittedEvent event) throws Exception;
    }

    /** Handles one type of event, and answers the id that has emitted it. It must be thread safe. */
    @FunctionalInterface
    interface Replier<E extends Event> {
        /**
         * Returns a message of at most 256 KiB, for which the entity has a handler. After anything else, the
         * event waits for a restart, a new leader or a skip. Of all runs for one event, exactly one reply reaches the
         * entity.
         */
        Message reply(E record, EmittedEvent event) throws Exception;
    }

    /**
     * Collects the handlers. Each record must be nested in an entity of the service, or named by its {@link Emits};
     * otherwise the service does not start. The methods throw {@link FlotillaException.InvalidRequest} for a second
     * handler of a record. Not thread safe.
     */
    final class Builder {
        private final Map<Class<?>, TypedSink.Entry> entries = new LinkedHashMap<>();
        private int concurrency = 64;

        private Builder() {}

        /**
         * Sets how many handlers run at once on a server; the default is 64. Each has a thread, and up to 512 KiB of
         * events. Several types of event take turns, and each leaves an eighth of this number, rounded down, to the
         * others. A type without a running call may always start one. A call that has timed out no longer counts, but
         * a type starts no call while four times this number of its calls run.
         *
         * @throws FlotillaException.InvalidRequest unless it is 1 to {@value #MAX_CONCURRENCY}
         */
        public Builder concurrency(int handlers) {
            if (handlers < 1 || handlers > MAX_CONCURRENCY) {
                throw new FlotillaException.InvalidRequest(
                        "the concurrency must be 1 to " + MAX_CONCURRENCY + ", not " + handlers);
            }
            concurrency = handlers;
            return this;
        }

        public <E extends Event> Builder on(Class<E> type, Handler<? super E> handler) {
            Objects.requireNonNull(handler, "handler");
            return add(type, false, event -> {
                handler.accept(event.decode(type), event);
                return null;
            });
        }

        /** Handles the events of this type, and sends each answer to the key that has emitted the event. */
        public <E extends Event> Builder reply(Class<E> type, Replier<? super E> replier) {
            Objects.requireNonNull(replier, "replier");
            return add(type, true, event -> replier.reply(event.decode(type), event));
        }

        /** Deletes these events without reading them. */
        public Builder ignore(Class<? extends Event> type) {
            return add(type, false, event -> null);
        }

        public EventHandlers build() {
            return new TypedSink(concurrency, entries);
        }

        private Builder add(Class<?> type, boolean replies, TypedSink.Action action) {
            if (entries.putIfAbsent(Objects.requireNonNull(type, "type"), new TypedSink.Entry(replies, action))
                    != null) {
                throw new FlotillaException.InvalidRequest(
                        "the event " + type.getName() + " has two handlers; do the work of both in one");
            }
            return this;
        }
    }
}
