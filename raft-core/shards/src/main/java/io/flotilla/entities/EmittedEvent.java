package io.flotilla.entities;

import io.flotilla.json.JsonCodecException;
import io.flotilla.json.internal.EntityJson;
import io.flotilla.shards.EventSink;
import java.util.Objects;
import java.util.Optional;

/**
 * An entity's {@link Event}, as the service's sink gets it. Its JSON is an object with all fields of the record, and
 * the record's name in {@code "@type"}.
 *
 * <p>{@link EventHandlers} can also reply, and run different ids concurrently.
 *
 * @param raw has the event's unique id, its position and its JSON
 */
public record EmittedEvent(io.flotilla.shards.Event raw) {
    /** Handles one event. */
    @FunctionalInterface
    public interface Handler {
        /** As {@link EventSink.Handler#accept}. */
        void accept(EmittedEvent event) throws Exception;
    }

    /** As {@link EventSink#forEach}. */
    public static EventSink sink(Handler handler) {
        Objects.requireNonNull(handler, "handler");
        return EventSink.forEach(event -> handler.accept(new EmittedEvent(event)));
    }

    /** Returns the kind of the entity that has emitted the event. */
    public String kind() {
        return raw.keyText().substring(0, Math.max(0, raw.keyText().indexOf('/')));
    }

    /** Returns the id of that entity. */
    public String entityId() {
        return raw.keyText().substring(raw.keyText().indexOf('/') + 1);
    }

    /** Returns the event's unique id, which is the same in every delivery. Use it as an idempotency key. */
    public String id() {
        return raw.id();
    }

    /**
     * Returns the event if its record has the name of this one. Unknown fields are skipped. If two kinds declare events
     * with one name, each record matches only its own kind, provided that this process has both entities. Otherwise
     * check {@link #kind} too.
     *
     * @throws JsonCodecException if the event does not fit the record, or has an unknown field and lacks a known one
     */
    public <T extends Event> Optional<T> as(Class<T> type) {
        return EntityJson.nameOfEvent(raw.payload()).equals(EntityJson.nameOf(type))
                        && !EventOwners.isOfOtherKind(type, kind())
                ? Optional.of(decode(type))
                : Optional.empty();
    }

    <T extends Event> T decode(Class<T> type) {
        return type.cast(KindModel.eventsOf(type).decode(raw.payload()));
    }
}
