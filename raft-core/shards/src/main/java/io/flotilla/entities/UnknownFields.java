package io.flotilla.entities;

import io.flotilla.json.internal.EntityJson;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follows the fields that this build does not know through the rows of one call, by the rule of {@link Context#put}. A
 * row cannot tell a removed field from a later build's, so such a field refuses no call.
 */
final class UnknownFields {
    private static final Logger LOG = LoggerFactory.getLogger(Entities.class);

    /** A row as it was stored. */
    private record Source(Rows<?> rows, ByteBuffer json) {
        @SuppressWarnings("ByteBufferBackingArray") // the buffer wraps a whole array
        byte[] bytes() {
            return json.array();
        }
    }

    private final IdentityHashMap<Record, Source> byInstance = new IdentityHashMap<>(2);
    /** The keys that the call has read, and has not removed since. */
    private final Set<ByteBuffer> readKeys = new HashSet<>();
    /** By key: the rows that the call has read, and that have a value in an unknown field. */
    private final Map<ByteBuffer, Source> partlyRead = new HashMap<>();

    private final Set<Source> replacedOrCopied = new HashSet<>();
    private final Set<Source> kept = new HashSet<>();

    void onRead(byte[] row) {
        readKeys.add(ByteBuffer.wrap(row));
    }

    <T extends Record> T decode(Rows<T> rows, byte[] row, byte[] json) {
        Source source = new Source(rows, ByteBuffer.wrap(json));
        T value = rows.json.decode(json, any -> partlyRead.put(ByteBuffer.wrap(row), source));
        onRead(row);
        byInstance.put(value, source);
        return value;
    }

    /** @param replaced the row that is stored under this key; null for none */
    <T extends Record> byte[] encode(Rows<T> rows, byte[] row, T value, byte @Nullable [] replaced) {
        Source old = replaced == null ? null : new Source(rows, ByteBuffer.wrap(replaced));
        Source own = byInstance.get(value);
        boolean isOwn = own != null && own.rows.name.equals(rows.name);
        Source source = isOwn ? own : readKeys.contains(ByteBuffer.wrap(row)) ? old : null;
        if (old != null
                && !old.equals(source)
                && !rows.json.unknownFieldsOf(old.bytes()).isEmpty()) {
            replacedOrCopied.add(old);
        }
        if (!isOwn && !partlyRead.isEmpty()) {
            onCopied(value, rows);
        }
        byte[] json = rows.json.encode(value, source == null ? null : source.bytes());
        if (source != null && !partlyRead.isEmpty()) {
            kept.add(source);
        }
        return json;
    }

    void onRemoved(byte[] row) {
        readKeys.remove(ByteBuffer.wrap(row));
        Source source = partlyRead.get(ByteBuffer.wrap(row));
        if (source != null) { // the call may have moved its known fields elsewhere
            replacedOrCopied.add(source);
        }
    }

    void onDeleted() {
        readKeys.clear();
        replacedOrCopied.addAll(partlyRead.values());
    }

    /** The call stores or sends a record, which may contain a row that it has read. */
    void onCopied(Object record, @Nullable Rows<?> into) {
        Map<Rows<?>, Boolean> isCopied = new HashMap<>();
        for (Source source : partlyRead.values()) {
            if (!source.rows.equals(into)
                    && isCopied.computeIfAbsent(
                            source.rows, rows -> EntityJson.mayContain(record.getClass(), Set.of(rows.type)))) {
                replacedOrCopied.add(source);
            }
        }
    }

    /** Call it when the handler has returned, because a later {@code put} can still keep a replaced row's fields. */
    void logDropped(KindModel kind) {
        replacedOrCopied.removeAll(kept);
        for (Source source : replacedOrCopied) {
            for (String field : source.rows.json.unknownFieldsOf(source.bytes())) {
                if (source.rows.loggedFields.add(field)) {
                    LOG.warn(
                            "a call of kind {} has replaced, removed or copied one of the rows \"{}\" without its value"
                                    + " in the unknown field \"{}\"; deploy the build that has the field, or declare its"
                                    + " removal with @Removed. This is logged once for each field",
                            kind.name,
                            source.rows.name,
                            field);
                }
            }
        }
    }
}
