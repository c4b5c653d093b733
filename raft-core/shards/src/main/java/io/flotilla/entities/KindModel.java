package io.flotilla.entities;

import io.flotilla.json.JsonCodec;
import io.flotilla.json.internal.EntityJson;
import io.flotilla.json.internal.RowJson;
import io.flotilla.shards.format.Names;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The names, handlers and codecs of one class of entities. Thread safe. */
final class KindModel {
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9._-]{1,64}");

    private static final ClassValue<KindModel> MODELS = new ClassValue<>() {
        @Override
        protected KindModel computeValue(Class<?> type) {
            return new KindModel(type);
        }
    };

    private static final ClassValue<JsonCodec<Object>> EVENTS = new ClassValue<>() {
        @Override
        protected JsonCodec<Object> computeValue(Class<?> type) {
            return EntityJson.events(type);
        }
    };

    final Class<?> type;
    final String name;
    final Class<? extends Record> stateType;
    final RowJson<? extends Record> state;
    /** All inputs, so that a call of the wrong sort gets its own error. */
    final JsonCodec<Object> requests;
    /** The commands and messages. */
    final JsonCodec<Object> messages;

    final KindNames names;

    private final Map<Class<?>, Handler> handlers = new HashMap<>();
    private final Map<Class<?>, Handler> returns = new HashMap<>();
    private final Set<Class<?>> events = new LinkedHashSet<>();

    private final Map<String, Rows<?>> rows = new HashMap<>();

    private KindModel(Class<?> type) {
        this.type = type;
        this.name =
                requireName("the name of a kind", type.getAnnotation(Kind.class).value());
        if (!(Handler.argumentOf(type, Entity.class) instanceof Class<?> record) || !record.isRecord()) {
            throw new IllegalArgumentException(
                    type.getName() + " must name the record of its state, as in Entity<State>");
        }
        this.stateType = record.asSubclass(Record.class);
        this.state = new RowJson<>(stateType);
        List<Class<?>> classes = Stream.<Class<?>>iterate(type, each -> each != Entity.class, Class::getSuperclass)
                .toList();
        classes.forEach(this::addHandlers);
        OtherMethods.find(classes, stateType, handlers.keySet(), Set.copyOf(returns.keySet()))
                .forEach(handler -> returns.put(handler.input(), handler));
        classes.forEach(this::addRows);
        classes.forEach(this::addEmitted);
        classes.forEach(this::checkNested);
        this.requests = EntityJson.requests("a call of " + name, handlers.keySet());
        this.messages = EntityJson.messages(
                "a message to " + name,
                handlers.keySet().stream()
                        .filter(input -> !Query.class.isAssignableFrom(input))
                        .toList());
        this.names = new KindNames(name, stateType, rows.values(), handlers.values(), events);
    }

    /**
     * @param type an entity, or a proxy that extends one
     * @throws IllegalArgumentException if the entity is invalid; the message names the remedy
     */
    static KindModel of(Class<?> type) {
        for (Class<?> each = type; each != null; each = each.getSuperclass()) {
            if (each.isAnnotationPresent(Kind.class)) {
                return MODELS.get(each);
            }
        }
        throw new IllegalArgumentException(type.getName() + " has no stable name; add one, as in @Kind(\"account\")");
    }

    static JsonCodec<Object> eventsOf(Class<?> record) {
        return EVENTS.get(record);
    }

    static String requireName(String what, String name) {
        if (!NAME.matcher(name).matches()) {
            throw new IllegalArgumentException(what
                    + " must be 1 to 64 ASCII letters, digits, dots, underscores or hyphens, not \"" + name + "\"");
        }
        return name;
    }

    /** The routing key of an id, or the stored form of an index term. */
    String qualify(String text) {
        return name + "/" + Objects.requireNonNull(text, "an id or a term");
    }

    /** Returns the routing key of an id, or throws if no entity can have that id. */
    byte[] keyOf(String id, Function<String, RuntimeException> error) {
        if (id.isEmpty()) {
            throw error.apply("the id of an entity must not be empty");
        }
        return Names.encode("an id with its kind", qualify(id), error);
    }

    /** The handler of a command, a query or a message; null if there is none. */
    @Nullable
    Handler handlerOf(Class<?> input) {
        return handlers.get(input);
    }

    @Nullable
    Handler handlerOfReturned(Class<?> message) {
        return returns.get(message);
    }

    /** The command, query or message with this stored name; null if there is none. */
    @Nullable
    Class<?> inputNamed(String stored) {
        return handlers.keySet().stream()
                .filter(input -> EntityJson.nameOf(input).equals(stored))
                .findFirst()
                .orElse(null);
    }

    /** @throws IllegalArgumentException unless this kind has a handler for it */
    byte[] encodeMessage(Object message) {
        if (!handlers.containsKey(message.getClass())) {
            throw new IllegalArgumentException(type.getSimpleName() + " has no handler for "
                    + message.getClass().getName());
        }
        return messages.encode(message);
    }

    byte[] encodeEvent(Event event) {
        if (!emits(event.getClass())) {
            throw new IllegalArgumentException(type.getSimpleName() + " does not declare the event "
                    + event.getClass().getName() + "; nest the record in the entity, or name it there in @Emits");
        }
        return eventsOf(event.getClass()).encode(event);
    }

    long countEventsNamed(String stored) {
        return events.stream()
                .filter(each -> EntityJson.nameOf(each).equals(stored))
                .count();
    }

    boolean emits(Class<?> record) {
        return events.contains(record);
    }

    boolean declares(Rows<?> used) {
        Rows<?> declared = rows.get(used.name);
        return declared != null && declared.type == used.type;
    }

    /** Adds a line for each stored or sent name. */
    void describe(Collection<String> lines) {
        EntityJson.describe(name + " state", stateType, lines);
        rows.values().forEach(each -> EntityJson.describe(name + " rows " + each.name, each.type, lines));
        events.forEach(each -> EntityJson.describe(name + " event " + EntityJson.nameOf(each), each, lines));
        for (Handler each : handlers.values()) {
            String input = EntityJson.nameOf(each.input());
            EntityJson.describe(name + " " + each.role().text() + " " + input, each.input(), lines);
            if (each.answerType() != null) {
                EntityJson.describe(name + " answer " + input, each.answerType(), lines);
            }
        }
    }

    /** Subclasses come first, so the handler that overrides another stays. */
    private void addHandlers(Class<?> declaring) {
        for (Method method : declaring.getDeclaredMethods()) {
            if (method.getName().equals("on") && !method.isSynthetic()) {
                Handler handler = Handler.of(method, stateType);
                (handler.role() == Handler.Role.RETURNED ? returns : handlers).putIfAbsent(handler.input(), handler);
            }
        }
    }

    private void addRows(Class<?> declaring) {
        for (Field field : declaring.getDeclaredFields()) {
            if (field.getType() != Rows.class || !Modifier.isStatic(field.getModifiers())) {
                continue;
            }
            try {
                field.setAccessible(true);
                Rows<?> found = (Rows<?>) field.get(null);
                if (rows.put(found.name, found) != null) {
                    throw new IllegalArgumentException(
                            type.getName() + " has two Rows with the name " + found.name + "; rename one");
                }
            } catch (IllegalAccessException e) {
                throw new IllegalArgumentException("entities cannot read " + field, e);
            }
        }
    }

    private void addEmitted(Class<?> declaring) {
        Emits emits = declaring.getAnnotation(Emits.class);
        if (emits != null) {
            Stream.of(emits.value()).forEach(this::addEvent);
        }
    }

    private void addEvent(Class<?> record) {
        var unused = eventsOf(record);
        events.add(record);
        EventOwners.declare(name, record);
    }

    /** A message that this kind only sends belongs within its receiver, so each nested input needs a handler. */
    private void checkNested(Class<?> declaring) {
        for (Class<?> nested : declaring.getDeclaredClasses()) {
            if (!nested.isInterface() && !Handler.rolesOf(nested).isEmpty() && !handlers.containsKey(nested)) {
                throw new IllegalArgumentException(type.getSimpleName() + " has no handler for "
                        + nested.getSimpleName()
                        + "; add the method on(" + nested.getSimpleName() + ", "
                        + (Query.class.isAssignableFrom(nested) ? "View<" : "Context<") + stateType.getSimpleName()
                        + ">), or move the record to the entity that handles it");
            } else if (!nested.isInterface() && Event.class.isAssignableFrom(nested)) {
                addEvent(nested);
            }
            if (!Entity.class.isAssignableFrom(nested)) {
                checkNested(nested);
            }
        }
    }
}
