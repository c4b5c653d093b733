package io.flotilla.json.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.flotilla.json.JsonCodec;
import io.flotilla.json.JsonCodecException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The codec of an entity's state or row. It writes all fields of the outermost record, so a row tells which fields its
 * writer had. It keeps the fields of a later build when it replaces a state. A row that has an unknown field, and lacks
 * a known one, is refused, because a renamed field would read as its default. Thread safe.
 */
public final class RowJson<T> {
    private static final Rules RULES = Rules.VALUE.forEntities(Rules.Defaults.OMITTED);
    static final JsonFactory FACTORY = Rules.factory(RULES.depth());

    /** @param unknown the JSON of each field that this build does not know */
    private record Row(Object value, Map<String, String> unknown) {}

    private final Class<T> type;
    private final RecordBinding fields;
    /** Reads a record, and writes a {@link Row}. It refuses unknown fields in the outermost record too. */
    private final JsonCodec<Object> strict;

    private final JsonCodec<Object> tolerant;
    /** Reads only the unknown fields. */
    private final JsonCodec<Object> unknown;
    /** The same, and it refuses them unless they are null. */
    private final JsonCodec<Object> withoutUnknown;

    /** @throws IllegalArgumentException if the type is not supported */
    public RowJson(Class<T> type) {
        this(type, () -> null);
    }

    /** @param initial gives a new record, whose values the absent fields of a row take, or null for their defaults */
    public RowJson(Class<T> type, Supplier<@Nullable Object> initial) {
        this.type = type;
        this.fields = new Bindings(RULES).ofRecord(type);
        this.strict = codec(in -> fields.read(in, false, false, initial));
        this.tolerant = codec(in -> fields.read(in, true, false, initial));
        this.unknown = codec(this::readUnknown);
        this.withoutUnknown = codec(this::refuseUnknown);
    }

    /** @throws JsonCodecException if the row cannot be read without loss */
    public T decode(byte[] json) {
        try {
            return type.cast(strict.decode(json));
        } catch (JsonCodecException e) {
            if (!e.isUnknownName) {
                throw e;
            }
            var unused = unknown.decode(json);
            return type.cast(tolerant.decode(json));
        }
    }

    /**
     * @param replaced the row whose unknown fields this one keeps; null for none
     * @throws JsonCodecException also if {@code replaced} may have a renamed field
     */
    @SuppressWarnings("unchecked") // readUnknown has made the map
    public byte[] encode(T value, byte @Nullable [] replaced) {
        return strict.encode(
                new Row(value, replaced == null ? Map.of() : (Map<String, String>) unknown.decode(replaced)));
    }

    /**
     * The fields of a row that this build does not know, and that are not null.
     *
     * @throws JsonCodecException if the row may have a renamed field
     */
    @SuppressWarnings("unchecked") // readUnknown has made the map
    public Set<String> unknownFieldsOf(byte[] json) {
        Map<String, String> found = (Map<String, String>) unknown.decode(json);
        found.values().removeIf("null"::equals);
        return found.keySet();
    }

    /** @param onLaterField is called if the row has {@linkplain #unknownFieldsOf unknown fields} */
    public T decode(byte[] json, Consumer<JsonCodecException> onLaterField) {
        try {
            return type.cast(strict.decode(json));
        } catch (JsonCodecException e) {
            if (!e.isUnknownName) {
                throw e;
            }
        }
        T value = decode(json);
        try {
            var unused = withoutUnknown.decode(json);
        } catch (JsonCodecException e) {
            onLaterField.accept(e);
        }
        return value;
    }

    /** Returns an equal record that shares no array and no collection with this one. */
    public T copyOf(T value) {
        return type.cast(Objects.requireNonNull(Copies.of(value)));
    }

    /** @throws JsonCodecException if the record's constructor refuses the defaults */
    public T ofDefaults() {
        return decode(new byte[] {'{', '}'});
    }

    private Map<String, String> readUnknown(JsonParser in) throws IOException {
        Refusal.require(in, JsonToken.START_OBJECT, "an object");
        Map<String, String> found = new TreeMap<>();
        Set<String> lacking = new TreeSet<>(fields.fieldNames());
        for (String name = in.nextFieldName(); name != null; name = in.nextFieldName()) {
            in.nextToken();
            lacking.remove(name);
            if (fields.knows(name)) {
                in.skipChildren();
            } else {
                found.put(name, copyValue(in));
            }
        }
        if (!found.isEmpty() && !lacking.isEmpty()) {
            throw Refusal.unknown("the stored row has the unknown fields " + found.keySet() + ", and lacks " + lacking
                    + "; keep the name of a renamed field with @StoredAs, or declare a removal with @Removed");
        }
        return found;
    }

    private Map<String, String> refuseUnknown(JsonParser in) throws IOException {
        Map<String, String> found = readUnknown(in);
        found.values().removeIf("null"::equals);
        if (!found.isEmpty()) {
            throw Refusal.unknown(
                    "the stored row has the unknown fields " + found.keySet()
                            + ", which a change could lose; deploy the build that has them, or declare a removal with @Removed");
        }
        return found;
    }

    /** Copies numbers as text, so that none is rounded. */
    private static String copyValue(JsonParser in) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (JsonGenerator out = FACTORY.createGenerator(bytes)) {
            int depth = 0;
            do {
                JsonToken token = in.currentToken();
                if (token.isNumeric()) {
                    out.writeNumber(in.getText());
                } else {
                    out.copyCurrentEvent(in);
                }
                depth += token.isStructStart() ? 1 : token.isStructEnd() ? -1 : 0;
            } while (depth > 0 && in.nextToken() != null);
        }
        return bytes.toString(UTF_8);
    }

    @FunctionalInterface
    private interface Reader {
        Object read(JsonParser in) throws IOException;
    }

    private JsonCodec<Object> codec(Reader reader) {
        Binding binding = new Binding() {
            @Override
            public void write(Object value, JsonGenerator out) throws IOException {
                Row row = (Row) value;
                out.writeStartObject();
                fields.writeFields(row.value, true, out);
                for (Map.Entry<String, String> kept : row.unknown.entrySet()) {
                    out.writeFieldName(kept.getKey());
                    out.writeRawValue(kept.getValue());
                }
                out.writeEndObject();
            }

            @Override
            public Object read(JsonParser in, boolean ignoresUnknownFields) throws IOException {
                return reader.read(in);
            }
        };
        return JsonCodec.bound(type.getSimpleName(), binding, RULES, false);
    }
}
