package io.flotilla.json.internal;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A record as an object with its components in the order of their names, without those that have their default. */
final class RecordBinding implements Binding {
    private static final int MAX_REASON_CHARS = 300;

    /** @param position among the arguments of the constructor */
    private record Field(String name, int position, Method accessor, Binding binding) {
        /** A negative zero counts as zero, as it does for the {@code == 0} by which a command chooses its version. */
        boolean isWritten(@Nullable Object value) {
            if ((value instanceof Double || value instanceof Float) && binding.missing() != null) {
                return ((Number) value).doubleValue() != 0;
            }
            return value != null && !value.equals(binding.missing());
        }
    }

    private final Class<?> type;
    private final Constructor<?> constructor;
    private final Rules.Defaults defaults;
    private final Set<String> removed;
    private final SortedMap<String, Field> fields = new TreeMap<>();

    RecordBinding(Class<?> type, Bindings others) {
        this.type = type;
        this.defaults = others.rules.defaults();
        // A replica of a state machine must not drop what another replica keeps.
        this.removed = others.rules.isForEntities() ? StoredNames.removedFrom(type) : Set.of();
        if (others.rules.isForEntities()) {
            StoredNames.requireNoJacksonAnnotation(type);
        }
        RecordComponent[] components = type.getRecordComponents();
        try {
            constructor = opened(type.getDeclaredConstructor(
                    Arrays.stream(components).map(RecordComponent::getType).toArray(Class<?>[]::new)));
        } catch (NoSuchMethodException e) {
            throw new IllegalArgumentException(type.getName() + " has no canonical constructor", e);
        }
        others.register(type, this);
        for (int i = 0; i < components.length; i++) {
            RecordComponent each = components[i];
            String name = StoredNames.of(each);
            Field field = new Field(name, i, opened(each.getAccessor()), others.ofComponent(each));
            if (fields.put(name, field) != null || removed.contains(name)) {
                throw new IllegalArgumentException(type.getSimpleName() + " uses the stored name " + name
                        + " twice, as a component or in @Removed; choose another name");
            }
        }
    }

    Class<?> type() {
        return type;
    }

    @Override
    public void write(Object record, JsonGenerator out) throws IOException {
        out.writeStartObject();
        writeFields(record, defaults == Rules.Defaults.WRITTEN, out);
        out.writeEndObject();
    }

    void writeFields(Object record, boolean withDefaults, JsonGenerator out) throws IOException {
        for (Field field : fields.values()) {
            Object value = valueOf(field, record);
            if (withDefaults || field.isWritten(value)) {
                out.writeFieldName(field.name);
                Object written = value == null ? field.binding.missing() : value;
                if (written == null || written.equals(Optional.empty())) {
                    out.writeNull();
                } else {
                    field.binding.write(written, out);
                }
            }
        }
    }

    /** The value of a field; null if it has its default. */
    @Nullable
    Object writtenValue(Object record, String name) {
        Field field = Objects.requireNonNull(fields.get(name));
        Object value = valueOf(field, record);
        return field.isWritten(value) ? value : null;
    }

    Set<String> fieldNames() {
        return fields.keySet();
    }

    /** Whether this build has the field, or has declared its removal. */
    boolean knows(String name) {
        return fields.containsKey(name) || removed.contains(name);
    }

    /** The record whose components all have their defaults. */
    Object ofDefaults() {
        @Nullable Object[] arguments = new Object[fields.size()];
        fields.values().forEach(field -> arguments[field.position] = field.binding.missing());
        return construct(arguments);
    }

    @Override
    public Object read(JsonParser in, boolean ignoresUnknownFields) throws IOException {
        return read(in, ignoresUnknownFields, ignoresUnknownFields, () -> null);
    }

    /**
     * @param ignoresOwn whether this record skips unknown fields, whatever the records within it do
     * @param initial gives the record whose values the absent fields take, or null for their defaults
     */
    Object read(JsonParser in, boolean ignoresOwn, boolean ignoresUnknownFields, Supplier<@Nullable Object> initial)
            throws IOException {
        Refusal.require(in, JsonToken.START_OBJECT, "an object");
        @Nullable Object[] arguments = new Object[fields.size()];
        boolean[] seen = new boolean[arguments.length];
        int present = 0;
        String unknown = null;
        for (String name = in.nextFieldName(); name != null; name = in.nextFieldName()) {
            Field field = fields.get(name);
            if (field == null && (ignoresOwn || removed.contains(name))) {
                unknown = removed.contains(name) || name.equals(EntityJson.TYPE) ? unknown : name;
                in.nextToken();
                in.skipChildren();
            } else if (field == null) {
                if (defaults != Rules.Defaults.IGNORED || in.nextToken() != JsonToken.VALUE_NULL) {
                    throw Refusal.unknown("unknown field; remove it, or upgrade this build. " + type.getSimpleName()
                            + " has " + fields.keySet());
                }
            } else if (seen[field.position]) {
                throw new Refusal("duplicate field; remove one");
            } else {
                seen[field.position] = true;
                present++;
                arguments[field.position] = readValue(field, in, ignoresUnknownFields);
            }
        }
        Object source = present < arguments.length ? initial.get() : null;
        for (Field field : fields.values()) {
            // The writer has written all its fields, so a missing field may have been renamed.
            if (unknown != null && !seen[field.position] && defaults == Rules.Defaults.WRITTEN) {
                throw Refusal.unknown("it has the unknown field " + Refusal.quote(unknown) + ", and lacks " + field.name
                        + "; keep the name of a renamed field with @StoredAs, or declare a removal with @Removed");
            }
            if (source != null && !seen[field.position]) {
                arguments[field.position] = valueOf(field, source);
            }
            if (arguments[field.position] == null) {
                arguments[field.position] = field.binding.missing();
            }
        }
        Object record = construct(arguments);
        if (defaults == Rules.Defaults.REFUSED) {
            requireWritten(record, seen);
        }
        return record;
    }

    private @Nullable Object readValue(Field field, JsonParser in, boolean ignoresUnknownFields) throws IOException {
        if (in.nextToken() != JsonToken.VALUE_NULL) {
            return field.binding.read(in, ignoresUnknownFields);
        }
        // JavaScript writes null for a number that it could not parse. Stored values are read as they always were.
        if (defaults == Rules.Defaults.IGNORED && field.accessor.getReturnType().isPrimitive()) {
            throw new Refusal("the " + field.accessor.getReturnType() + " " + field.name
                    + " cannot be null; give it a value, or leave it out");
        }
        return null;
    }

    /** Checks the constructed record and not the input, because a constructor can turn a value into the default. */
    private void requireWritten(Object record, boolean[] seen) {
        for (Field field : fields.values()) {
            if (seen[field.position] && !field.isWritten(valueOf(field, record))) {
                throw new Refusal("the field " + field.name + " has its default; leave it out");
            }
        }
    }

    private Object construct(@Nullable Object[] arguments) {
        try {
            return constructor.newInstance(arguments);
        } catch (ReflectiveOperationException e) {
            throw refusal("the constructor of " + type.getSimpleName(), e);
        }
    }

    private @Nullable Object valueOf(Field field, Object record) {
        try {
            return field.accessor.invoke(record);
        } catch (ReflectiveOperationException e) {
            throw refusal(type.getSimpleName() + "." + field.name + "()", e);
        }
    }

    /** An {@link Error} is rethrown, because it says nothing about the value, and may occur on only one replica. */
    private static Refusal refusal(String member, ReflectiveOperationException failure) {
        Throwable cause = failure instanceof InvocationTargetException thrown ? thrown.getTargetException() : failure;
        if (cause instanceof Error error) {
            throw error;
        }
        return new Refusal(member + " threw " + Refusal.excerpt(cause.toString(), MAX_REASON_CHARS), cause);
    }

    private <M extends AccessibleObject> M opened(M member) {
        if (!member.trySetAccessible()) {
            throw new IllegalArgumentException("JSON cannot access " + type.getName() + "; add \"opens "
                    + type.getPackageName() + "\" to its module");
        }
        return member;
    }
}
