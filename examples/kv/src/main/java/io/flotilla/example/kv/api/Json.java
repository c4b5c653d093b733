package io.flotilla.example.kv.api;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Writes single-line JSON (RFC 8259), including null values. */
public final class Json {
    private static final Gson GSON =
            new GsonBuilder().serializeNulls().disableHtmlEscaping().create();

    private Json() {}

    /** Serializes a value. Maps keep their iteration order. */
    public static String write(@Nullable Object value) {
        return escapeControls(GSON.toJson(value));
    }

    /** Gson leaves U+007F to U+009F as they are, but terminals act on them. They can only occur inside strings. */
    private static String escapeControls(String json) {
        StringBuilder escaped = null;
        int copied = 0;
        for (int i = 0; i < json.length(); i++) {
            char c = json.charAt(i);
            if (c >= 0x7f && c <= 0x9f) {
                escaped = escaped == null ? new StringBuilder() : escaped;
                escaped.append(json, copied, i).append("\\u00").append(Integer.toHexString(c));
                copied = i + 1;
            }
        }
        return escaped == null
                ? json
                : escaped.append(json, copied, json.length()).toString();
    }

    /** Encodes a value for another node. */
    public static byte[] bytes(Object value) {
        return write(value).getBytes(UTF_8);
    }

    /** Decodes what {@link #bytes} wrote. */
    public static <T> T read(byte[] bytes, Class<T> type) {
        return GSON.fromJson(new String(bytes, UTF_8), type);
    }

    /** Whether the bytes are valid UTF-8. Copies them only if they are not ASCII. */
    public static boolean isUtf8(byte[] bytes) {
        for (byte b : bytes) {
            if (b < 0) {
                return text(bytes) != null;
            }
        }
        return true;
    }

    /** Returns the bytes as text; null if they are not UTF-8. */
    public static @Nullable String text(byte[] bytes) {
        String text = new String(bytes, UTF_8);
        // Malformed input decodes to U+FFFD, which does not encode to the same bytes again.
        return text.indexOf('\uFFFD') < 0 || Arrays.equals(text.getBytes(UTF_8), bytes) ? text : null;
    }
}
