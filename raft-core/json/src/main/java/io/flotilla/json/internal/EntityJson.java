package io.flotilla.json.internal;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.flotilla.json.JsonCodec;
import io.flotilla.json.JsonCodecException;
import java.io.IOException;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Objects;
import java.util.Set;

/**
 * The codecs of entities. Only a leader decodes their values, so the codecs accept any ordinary spelling. Each method
 * throws {@link IllegalArgumentException} for a type that is not supported.
 */
public final class EntityJson {
    /** The field of an event that has the name of its record. It is Jackson's default for such names. */
    static final String TYPE = "@type";

    private static final Rules ANSWER = Rules.VALUE.forEntities(Rules.Defaults.WRITTEN);

    private EntityJson() {}

    /** For clients' commands and queries, as {@code {"Name":{...}}}. An unknown field may be null. */
    public static JsonCodec<Object> requests(String owner, Collection<Class<?>> records) {
        return named(owner, records, Rules.REQUEST.forEntities(Rules.Defaults.IGNORED));
    }

    /** As {@link #requests}, for messages and timers. Their writers omit defaults, so every unknown field counts. */
    public static JsonCodec<Object> messages(String owner, Collection<Class<?>> records) {
        return named(owner, records, Rules.REQUEST.forEntities(Rules.Defaults.OMITTED));
    }

    /** It writes all fields. It skips unknown ones, unless a known one is missing too, as after a renaming. */
    public static JsonCodec<Object> answers(String owner, Type type) {
        return codec(owner, new Bindings(ANSWER).resolve(type, owner), ANSWER, true);
    }

    /** As {@link #answers}, with the record's name in a first field. */
    public static JsonCodec<Object> events(Class<?> record) {
        RecordBinding fields = new Bindings(ANSWER).ofRecord(record);
        Binding binding = new Binding() {
            @Override
            public void write(Object value, JsonGenerator out) throws IOException {
                out.writeStartObject();
                out.writeStringField(TYPE, nameOf(record));
                fields.writeFields(value, true, out);
                out.writeEndObject();
            }

            @Override
            public Object read(JsonParser in, boolean ignoresUnknownFields) throws IOException {
                return fields.read(in, true);
            }
        };
        return codec(record.getSimpleName(), binding, ANSWER, true);
    }

    /** The name of the record that an event has; empty if it has none. */
    public static String nameOfEvent(byte[] json) {
        try (JsonParser in = RowJson.FACTORY.createParser(json)) {
            return in.nextToken() == JsonToken.START_OBJECT && TYPE.equals(in.nextFieldName())
                    ? Objects.requireNonNullElse(in.nextTextValue(), "")
                    : "";
        } catch (IOException e) {
            return "";
        }
    }

    /** The name of the record that a message has; empty if it has none. */
    public static String nameOfInput(byte[] json) {
        try (JsonParser in = RowJson.FACTORY.createParser(json)) {
            return in.nextToken() == JsonToken.START_OBJECT ? Objects.requireNonNullElse(in.nextFieldName(), "") : "";
        } catch (IOException e) {
            return "";
        }
    }

    /** The bytes that the spellings of one command share, in every build. It never throws. */
    public static byte[] canonicalForm(byte[] command) {
        return CanonicalJson.of(command);
    }

    /** The name of a record in JSON. */
    public static String nameOf(Class<?> record) {
        return StoredNames.of(record);
    }

    /** Whether the input has a field, a type or a constant that a later build may know. */
    public static boolean isFromLaterBuild(JsonCodecException refusal) {
        return refusal.isUnknownName;
    }

    /** Adds a line for each name and type within a type, so that two builds can be compared. */
    public static void describe(String path, Type type, Collection<String> lines) {
        new Shapes(lines).add(path, type);
    }

    /** Adds the path, as in {@link #describe}, of each field within a record that does not have its default. */
    public static void describeWritten(String path, Object record, Collection<String> paths) {
        new Shapes(paths).addWritten(path, record.getClass(), record, new Bindings(ANSWER));
    }

    /** Whether a value of this type can have one of those records within it. */
    public static boolean mayContain(Type type, Set<Class<?>> records) {
        Shapes shapes = new Shapes(new ArrayList<>());
        shapes.add("", type);
        return records.stream().anyMatch(shapes::hasMet);
    }

    private static JsonCodec<Object> named(String owner, Collection<Class<?>> records, Rules rules) {
        return codec(owner, new Bindings(rules).ofRecords(records, owner), rules, false);
    }

    private static JsonCodec<Object> codec(String name, Binding binding, Rules rules, boolean ignoresUnknownFields) {
        return JsonCodec.bound(name, binding, rules, ignoresUnknownFields);
    }
}
