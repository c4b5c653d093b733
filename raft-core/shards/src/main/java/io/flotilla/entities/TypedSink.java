package io.flotilla.entities;

import io.flotilla.FlotillaException;
import io.flotilla.json.internal.EntityJson;
import io.flotilla.shards.EventBatch;
import io.flotilla.shards.PartitionMachine;
import io.flotilla.shards.events.HandlerSink;
import io.flotilla.shards.partition.CallLimits;
import io.flotilla.shards.recording.LeaderMachine;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Chooses the handler of an event by its kind and its record, and checks the reply. Immutable. */
final class TypedSink implements EventHandlers, HandlerSink {
    private static final byte[] NO_REPLY = {};

    /** The application's code for one record. */
    @FunctionalInterface
    interface Action {
        @Nullable
        Message run(EmittedEvent event) throws Exception;
    }

    record Entry(boolean replies, Action action) {}

    private final int concurrency;
    private final Map<Class<?>, Entry> entries;

    TypedSink(int concurrency, Map<Class<?>, Entry> entries) {
        this.concurrency = concurrency;
        this.entries = new LinkedHashMap<>(entries);
    }

    @Override
    public CompletionStage<?> deliver(EventBatch batch) {
        throw new UnsupportedOperationException(
                "EventHandlers cannot run within another sink; pass them directly to ShardService.Builder.sink");
    }

    @Override
    public int concurrency() {
        return concurrency;
    }

    @Override
    public int types() {
        return entries.size();
    }

    @Override
    public Routes routesFor(PartitionMachine service) {
        if (!(service instanceof LeaderMachine recorded && recorded.unwrapped() instanceof EntityMachine entities)) {
            throw new FlotillaException.InvalidRequest(
                    "EventHandlers need a service with entities; give a PartitionMachine an EventSink");
        }
        Map<String, Route> routes = new HashMap<>();
        entries.forEach((type, entry) -> {
            List<KindModel> emitters =
                    entities.models().stream().filter(kind -> kind.emits(type)).toList();
            if (emitters.isEmpty()) {
                throw new FlotillaException.InvalidRequest("no entity of this service declares the event "
                        + type.getName() + "; nest it in the entity that emits it, or name it there in @Emits");
            }
            String names = emitters.stream()
                    .map(kind -> kind.qualify(EntityJson.nameOf(type)))
                    .collect(Collectors.joining(" and "));
            for (KindModel kind : emitters) {
                if (kind.countEventsNamed(EntityJson.nameOf(type)) > 1) {
                    throw new FlotillaException.InvalidRequest(
                            "the kind " + kind.name + " has two events with the name " + EntityJson.nameOf(type)
                                    + ", which a handler cannot tell apart; rename one");
                }
                routes.put(
                        kind.qualify(EntityJson.nameOf(type)),
                        new Found(names, entry.replies, event -> run(entry, kind, new EmittedEvent(event))));
            }
        });
        return event -> {
            String name = new EmittedEvent(event).kind() + "/" + EntityJson.nameOfEvent(event.payload());
            Route route = routes.get(name);
            return route != null
                    ? route
                    : new Missing("this build has no handler for the event " + name
                            + "; deploy one that handles or ignores it");
        };
    }

    private static byte[] run(Entry entry, KindModel kind, EmittedEvent event) throws Exception {
        byte[] key = event.raw().key().clone();
        Message reply = entry.action.run(event);
        try {
            return entry.replies ? encode(reply, kind, key) : NO_REPLY;
        } catch (RuntimeException e) {
            throw new InvalidReply(e);
        }
    }

    private static byte[] encode(@Nullable Message reply, KindModel kind, byte[] key) {
        if (reply == null) {
            throw new IllegalStateException("the reply is null; return a Message of " + kind.type.getSimpleName()
                    + ", or register the handler with on");
        }
        byte[] json = kind.encodeMessage(reply);
        CallLimits.checkMessage(key, json);
        // A reply that its entity cannot read would hold up all later ones.
        var unused = kind.messages.decode(json);
        return json;
    }
}
