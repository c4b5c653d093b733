package io.flotilla.json;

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
import java.util.SortedMap;
import java.util.TreeMap;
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
    private final boolean refusesDefaults;
    private final SortedMap<String, Field> fields = new TreeMap<>();

    RecordBinding(Class<?> type, Bindings others) {
        this.type = type;
        this.refusesDefaults = others.rules.refusesDefaults();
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
            fields.put(
                    each.getName(), new Field(each.getName(), i, opened(each.getAccessor()), others.ofComponent(each)));
        }
    }

    Class<?> type() {
        return type;
    }

    @Override
    public void write(Object record, JsonGenerator out) throws IOException {
        out.writeStartObject();
        for (Field field : fields.values()) {
            Object value = valueOf(field, record);
            if (field.isWritten(value)) {
                out.writeFieldName(field.name);
                field.binding.write(Objects.requireNonNull(value), out);
            }
        }
        out.writeEndObject();
    }

    @Override
    public Object read(JsonParser in, boolean ignoresUnknownFields) throws IOException {
        Refusal.require(in, JsonToken.START_OBJECT, "an object");
        @Nullable Object[] arguments = new Object[fields.size()];
        boolean[] seen = new boolean[arguments.length];
        for (String name = in.nextFieldName(); name != null; name = in.nextFieldName()) {
            Field field = fields.get(name);
            if (field == null && ignoresUnknownFields) {
                in.nextToken();
                in.skipChildren();
            } else if (field == null) {
                throw new Refusal("unknown field; remove it, or upgrade this build. " + type.getSimpleName() + " has "
                        + fields.keySet());
            } else if (seen[field.position]) {
                throw new Refusal("duplicate field; remove one");
            } else {
                seen[field.position] = true;
                arguments[field.position] =
                        in.nextToken() == JsonToken.VALUE_NULL ? null : field.binding.read(in, ignoresUnknownFields);
            }
        }
        for (Field field : fields.values()) {
            if (arguments[field.position] == null) {
                arguments[field.position] = field.binding.missing();
            }
        }
        Object record = construct(arguments);
        if (refusesDefaults) {
            requireWritten(record, seen);
        }
        return record;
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
