package io.flotilla.json.internal;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** The bindings of lists, sets, maps and optional values. No hash order reaches the bytes or a decoded value. */
final class Containers {
    private Containers() {}

    record OptionalOf(Binding content) implements Binding {
        @Override
        public void write(Object value, JsonGenerator out) throws IOException {
            content.write(((Optional<?>) value).orElseThrow(), out);
        }

        @Override
        public Object read(JsonParser in, boolean ignoresUnknownFields) throws IOException {
            return Optional.of(content.read(in, ignoresUnknownFields));
        }

        @Override
        public Object missing() {
            return Optional.empty();
        }
    }

    record ListOf(Binding elements) implements Binding {
        @Override
        public void write(Object value, JsonGenerator out) throws IOException {
            writeArray((List<?>) value, elements, out);
        }

        @Override
        public Object read(JsonParser in, boolean ignoresUnknownFields) throws IOException {
            Refusal.require(in, JsonToken.START_ARRAY, "an array");
            List<Object> list = new ArrayList<>();
            while (in.nextToken() != JsonToken.END_ARRAY) {
                list.add(elements.read(in, ignoresUnknownFields));
            }
            return Collections.unmodifiableList(list);
        }

        @Override
        public Object missing() {
            return List.of();
        }
    }

    record SetOf(Scalars.Key key, Binding elements, boolean acceptsDuplicates) implements Binding {
        @Override
        public void write(Object value, JsonGenerator out) throws IOException {
            Set<Object> sorted = new TreeSet<>(key.order());
            ((Set<?>) value).forEach(element -> sorted.add(present(element)));
            writeArray(sorted, elements, out);
        }

        @Override
        public Object read(JsonParser in, boolean ignoresUnknownFields) throws IOException {
            Refusal.require(in, JsonToken.START_ARRAY, "an array");
            Set<Object> sorted = new TreeSet<>(key.order());
            while (in.nextToken() != JsonToken.END_ARRAY) {
                if (!sorted.add(elements.read(in, ignoresUnknownFields)) && !acceptsDuplicates) {
                    throw new Refusal("duplicate element of a set; remove one");
                }
            }
            return Collections.unmodifiableSet(new LinkedHashSet<>(sorted));
        }

        @Override
        public Object missing() {
            return Set.of();
        }
    }

    record MapOf(Scalars.Key key, Binding values) implements Binding {
        @Override
        public void write(Object value, JsonGenerator out) throws IOException {
            Map<Object, Object> sorted = new TreeMap<>(key.order());
            ((Map<?, ?>) value).forEach((name, each) -> sorted.put(present(name), present(each)));
            out.writeStartObject();
            for (Map.Entry<Object, Object> entry : sorted.entrySet()) {
                out.writeFieldName(key.text().format().apply(entry.getKey()));
                values.write(entry.getValue(), out);
            }
            out.writeEndObject();
        }

        @Override
        public Object read(JsonParser in, boolean ignoresUnknownFields) throws IOException {
            Refusal.require(in, JsonToken.START_OBJECT, "an object");
            Map<Object, Object> sorted = new TreeMap<>(key.order());
            for (String name = in.nextFieldName(); name != null; name = in.nextFieldName()) {
                in.nextToken();
                if (sorted.put(key.text().valueOf(name), values.read(in, ignoresUnknownFields)) != null) {
                    throw new Refusal("duplicate key; remove one");
                }
            }
            return Collections.unmodifiableMap(new LinkedHashMap<>(sorted));
        }

        @Override
        public Object missing() {
            return Map.of();
        }
    }

    private static void writeArray(Collection<?> values, Binding elements, JsonGenerator out) throws IOException {
        values.forEach(Containers::present); // before the array begins, so that the place is the collection
        out.writeStartArray();
        for (Object value : values) {
            elements.write(value, out);
        }
        out.writeEndArray();
    }

    private static Object present(@Nullable Object element) {
        if (element == null) {
            throw new Refusal("a collection contains null; leave that element out");
        }
        return element;
    }
}
