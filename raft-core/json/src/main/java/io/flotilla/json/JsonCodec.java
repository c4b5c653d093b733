package io.flotilla.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonStreamContext;
import io.flotilla.Codec;
import io.flotilla.json.internal.Binding;
import io.flotilla.json.internal.Parsers;
import io.flotilla.json.internal.Refusal;
import io.flotilla.json.internal.Rules;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Converts one type to JSON in UTF-8, and back. {@link JsonCodecs} creates it. Immutable and thread safe.
 *
 * <p>Equal values have equal bytes on every JDK: fields are in the order of their names, and sets and maps are sorted.
 * A field is not written if it has its default, and gets that default if it is missing: zero or false for a primitive,
 * empty for a collection or an {@code Optional}, and otherwise null. So a null collection is decoded as an empty one.
 * Decoded collections are unmodifiable, and sets and maps iterate in their sorted order.
 */
public final class JsonCodec<T> implements Codec<T> {
    /** The binding recurses, and no replica may run out of stack where another does not. */
    private static final int MAX_DEPTH = 200;

    private static final int MAX_PLACE_CHARS = 200;
    private static final char BYTE_ORDER_MARK = '\uFEFF';

    private final String type;
    private final Binding binding;
    private final boolean skipsByteOrderMark;
    private final int maxBytes;
    private final int maxDepth;
    private final boolean ignoresUnknownFields;
    private final JsonFactory factory;

    /**
     * For the factories of this module.
     *
     * @hidden
     */
    @SuppressWarnings("InvalidBlockTag") // Error Prone does not know the standard tag @hidden
    public static <T> JsonCodec<T> bound(String type, Binding binding, Rules rules, boolean ignoresUnknownFields) {
        return new JsonCodec<>(
                type, binding, rules.isForEntities(), rules.bytes(), rules.depth(), ignoresUnknownFields);
    }

    private JsonCodec(
            String type,
            Binding binding,
            boolean skipsByteOrderMark,
            int maxBytes,
            int maxDepth,
            boolean ignoresUnknownFields) {
        this.type = type;
        this.skipsByteOrderMark = skipsByteOrderMark;
        this.binding = binding;
        this.maxBytes = maxBytes;
        this.maxDepth = maxDepth;
        this.ignoresUnknownFields = ignoresUnknownFields;
        this.factory = Rules.factory(maxDepth);
    }

    /**
     * Returns a codec with other limits, which apply in both directions. Give all servers the same ones, and never
     * lower them, because replicas must still decode what they have stored.
     *
     * @param bytes the largest JSON, 2 bytes to 1 GiB
     * @param depth the most levels of objects and arrays, 1 to 200
     * @throws IllegalArgumentException if a limit is out of range
     */
    public JsonCodec<T> withLimits(int bytes, int depth) {
        if (bytes < 2 || bytes > Rules.MAX_BYTES || depth < 1 || depth > MAX_DEPTH) {
            throw new IllegalArgumentException("the limits must be 2.." + Rules.MAX_BYTES + " bytes and 1.." + MAX_DEPTH
                    + " levels, not " + bytes + " and " + depth);
        }
        return new JsonCodec<>(type, binding, skipsByteOrderMark, bytes, depth, ignoresUnknownFields);
    }

    /**
     * Returns a codec that skips unknown fields, for a client or a consumer of events. Unknown types and enum constants
     * remain errors. <b>Never use it in a state machine:</b> an old replica that dropped a field would diverge.
     */
    public JsonCodec<T> ignoringUnknownFields() {
        return new JsonCodec<>(type, binding, skipsByteOrderMark, maxBytes, maxDepth, true);
    }

    /**
     * Returns the JSON of a value, in a new array.
     *
     * @throws JsonCodecException if it exceeds a limit, has a null within a collection, or an accessor throws
     */
    @Override
    public byte[] encode(T value) {
        Objects.requireNonNull(value, "value");
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(128);
        try (JsonGenerator out = factory.createGenerator(bytes)) {
            try {
                binding.write(value, out);
            } catch (JsonProcessingException | Refusal e) {
                throw failure("encode", out.getOutputContext(), e);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e); // an array cannot fail
        }
        requireSize("encode", bytes.size());
        return bytes.toByteArray();
    }

    /**
     * Returns the value of this JSON, and does not keep the array.
     *
     * @throws JsonCodecException if it is malformed or exceeds a limit, has an unknown type or field, a duplicate field
     *     or a value of the wrong kind, or if a record's constructor throws an exception
     */
    @Override
    public T decode(byte[] json) {
        requireSize("decode", json.length);
        CharBuffer text = textOf(json);
        int start = skipsByteOrderMark && text.position() > 0 && text.get(0) == BYTE_ORDER_MARK ? 1 : 0;
        try (JsonParser in = Parsers.of(factory, text.array(), start, text.position())) {
            try {
                in.nextToken();
                @SuppressWarnings("unchecked") // Class.cast would refuse the wrapper of a primitive type
                T value = (T) binding.read(in, ignoresUnknownFields);
                if (in.nextToken() != null) {
                    throw new Refusal("more text follows the value; send one value");
                }
                return value;
            } catch (JsonProcessingException | Refusal e) {
                throw failure("decode", in.getParsingContext(), e);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e); // an array cannot fail
        }
    }

    /** As {@link #decode}, but returns null for null, which stands for a row that does not exist. */
    public @Nullable T decodeOrNull(byte @Nullable [] json) {
        return json == null ? null : decode(json);
    }

    /** Jackson's parser of bytes would guess the encoding, and accepts some malformed UTF-8. */
    private CharBuffer textOf(byte[] json) {
        ByteBuffer bytes = ByteBuffer.wrap(json);
        CharBuffer text = CharBuffer.allocate(json.length);
        if (StandardCharsets.UTF_8.newDecoder().decode(bytes, text, true).isError()) {
            throw failure("decode", "", "byte " + bytes.position() + " is not UTF-8; send JSON in UTF-8", false, null);
        }
        return text;
    }

    private void requireSize(String action, int bytes) {
        if (bytes > maxBytes) {
            String reason = "it has " + bytes + " bytes, and the limit is " + maxBytes + "; split the value";
            throw failure(action, "", reason, false, null);
        }
    }

    private JsonCodecException failure(String action, JsonStreamContext context, Exception e) {
        String place = context.pathAsPointer().toString();
        if (!(e instanceof JsonProcessingException malformed)) {
            return failure(
                    action,
                    place,
                    String.valueOf(e.getMessage()),
                    e instanceof Refusal refusal && refusal.isUnknownName(),
                    e.getCause());
        }
        String reason = context.getNestingDepth() > maxDepth
                ? "it has more than " + maxDepth + " levels of nesting; flatten the value"
                : malformed.getOriginalMessage();
        return failure(action, place, reason, false, e);
    }

    private JsonCodecException failure(
            String action, String place, String reason, boolean isUnknownName, @Nullable Throwable cause) {
        String at = place.isEmpty() ? "" : " at " + Refusal.excerpt(place, MAX_PLACE_CHARS);
        return new JsonCodecException(
                "cannot " + action + " " + type + at + ": " + reason, place, isUnknownName, cause);
    }
}
