package io.flotilla.json.internal;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.util.Objects;
import java.util.SortedMap;

/**
 * A sealed interface as an object with one field, whose name is the simple name of the record: {@code {"Pay":{}}}. The
 * input only selects among the permitted records, and never names a class to load.
 */
record SealedBinding(SortedMap<String, RecordBinding> records, boolean acceptsNull) implements Binding {
    @Override
    public void write(Object value, JsonGenerator out) throws IOException {
        String name = StoredNames.of(value.getClass());
        out.writeStartObject();
        out.writeFieldName(name);
        Objects.requireNonNull(records.get(name), name).write(value, out);
        out.writeEndObject();
    }

    @Override
    public Object read(JsonParser in, boolean ignoresUnknownFields) throws IOException {
        String name = in.currentToken() == JsonToken.START_OBJECT ? in.nextFieldName() : null;
        if (name == null) {
            throw Refusal.wrongKind(in, "an object with one field of " + records.keySet());
        }
        RecordBinding record = records.get(name);
        if (record == null) {
            throw Refusal.unknown("unknown type; use one of " + records.keySet() + ", or upgrade this build");
        }
        Object value = in.nextToken() == JsonToken.VALUE_NULL && acceptsNull
                ? record.ofDefaults()
                : record.read(in, ignoresUnknownFields);
        if (in.nextToken() != JsonToken.END_OBJECT) {
            throw new Refusal("a second field follows the type " + name + "; remove it");
        }
        return value;
    }
}
