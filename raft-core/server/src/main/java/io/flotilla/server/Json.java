package io.flotilla.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import io.flotilla.FlotillaException;

/** Encodes the records of calls and files. A reader ignores unknown fields, so later releases may add some. */
final class Json {
    private static final Gson GSON = new GsonBuilder().disableHtmlEscaping().create();
    private static final Gson FOR_PEOPLE = GSON.newBuilder().setPrettyPrinting().create();

    private Json() {}

    static byte[] encode(Object value) {
        return GSON.toJson(value).getBytes(UTF_8);
    }

    static byte[] encodeForFile(Object value) {
        return (FOR_PEOPLE.toJson(value) + "\n").getBytes(UTF_8);
    }

    /** Throws {@link FlotillaException.InvalidRequest} if the bytes are not such a record. */
    static <T> T decode(byte[] bytes, Class<T> type) {
        return decode(new String(bytes, UTF_8), type);
    }

    static <T> T decode(String text, Class<T> type) {
        T value;
        try {
            value = GSON.fromJson(text, type);
        } catch (RuntimeException e) { // also a record's own checks
            throw new FlotillaException.InvalidRequest("malformed " + type.getSimpleName() + ": " + e.getMessage(), e);
        }
        if (value == null) {
            throw new FlotillaException.InvalidRequest("malformed " + type.getSimpleName() + ": it is empty");
        }
        return value;
    }

    /** The text without control characters, so that it can be shown. */
    static String printable(String text) {
        return text.replaceAll("[\\p{Cc}\\p{Cf}]", "?");
    }
}
