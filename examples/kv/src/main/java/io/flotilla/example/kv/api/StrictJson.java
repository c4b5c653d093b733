package io.flotilla.example.kv.api;

import com.google.gson.Gson;
import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import com.google.gson.Strictness;
import com.google.gson.TypeAdapter;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import io.flotilla.FlotillaException;
import java.io.IOException;
import java.io.StringReader;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Parses clients' JSON strictly and within bounds. Methods throw {@link FlotillaException.InvalidRequest}. */
public final class StrictJson {
    private static final int MAX_DEPTH = 8;
    /**
     * The maximum number of JSON values in a body. It bounds the parsed tree's memory, because a body could hold a
     * million empty arrays.
     */
    private static final int MAX_VALUES = 100_000;

    private static final TypeAdapter<JsonElement> SCALARS = new Gson().getAdapter(JsonElement.class);

    private final JsonReader reader;
    private int values;

    private StrictJson(String text) {
        reader = new JsonReader(new StringReader(text));
        reader.setStrictness(Strictness.STRICT);
        reader.setNestingLimit(MAX_DEPTH);
    }

    /** Parses UTF-8, with or without a byte-order mark. Duplicate names are refused. */
    public static JsonElement parse(byte[] body) {
        String text = Json.text(body);
        if (text == null) {
            throw invalid("the JSON is not UTF-8; save it in that encoding");
        }
        try {
            StrictJson parser = new StrictJson(text);
            JsonElement value = parser.read();
            if (parser.reader.peek() != JsonToken.END_DOCUMENT) {
                throw invalid("the JSON has text after its end");
            }
            return value;
        } catch (IOException e) {
            String reason = String.valueOf(e.getMessage()).lines().findFirst().orElse("");
            throw invalid("invalid JSON: " + reason.replaceFirst("Use JsonReader.*malformed JSON", "syntax error"));
        }
    }

    private JsonElement read() throws IOException {
        if (++values > MAX_VALUES) {
            throw new FlotillaException.PayloadTooBig(
                    "the JSON has more than " + MAX_VALUES + " values; split the request");
        }
        if (reader.peek() == JsonToken.BEGIN_ARRAY) {
            JsonArray array = new JsonArray();
            reader.beginArray();
            while (reader.hasNext()) {
                array.add(read());
            }
            reader.endArray();
            return array;
        }
        if (reader.peek() == JsonToken.STRING) {
            return new JsonPrimitive(reader.nextString());
        }
        if (reader.peek() != JsonToken.BEGIN_OBJECT) {
            return SCALARS.read(reader);
        }
        JsonObject object = new JsonObject();
        reader.beginObject();
        while (reader.hasNext()) {
            String name = reader.nextName();
            if (object.asMap().put(name, read()) != null) {
                throw invalid(reader.getPath() + " is given more than once");
            }
        }
        reader.endObject();
        return object;
    }

    /** Requires an object. If {@code names} are given, the object may have only those fields. */
    public static JsonObject object(@Nullable JsonElement value, String what, String... names) {
        if (!(value instanceof JsonObject object)) {
            throw mistyped(value, what, "an object");
        }
        for (String name : object.keySet()) {
            if (names.length > 0 && !Arrays.asList(names).contains(name)) {
                throw invalid(what + " has the unknown field " + Excerpts.quoted(name) + "; valid fields: "
                        + String.join(", ", names));
            }
        }
        return object;
    }

    public static JsonArray array(@Nullable JsonElement value, String what) {
        if (!(value instanceof JsonArray array)) {
            throw mistyped(value, what, "an array");
        }
        return array;
    }

    public static String string(@Nullable JsonElement value, String what) {
        if (!(value instanceof JsonPrimitive text) || !text.isString()) {
            throw mistyped(value, what, "a string");
        }
        return text.getAsString();
    }

    /** Requires a whole number within 0 and {@code max}. */
    public static long number(@Nullable JsonElement value, String what, long max) {
        if (!(value instanceof JsonPrimitive number)
                || !number.isNumber()
                || !number.getAsString().matches("[0-9]{1,18}")
                || number.getAsLong() > max) {
            throw mistyped(value, what, "a whole number within 0.." + max);
        }
        return number.getAsLong();
    }

    public static FlotillaException invalid(String message) {
        return new FlotillaException.InvalidRequest(message);
    }

    private static FlotillaException mistyped(@Nullable JsonElement value, String what, String expected) {
        return invalid(what + (value == null ? " is missing; it must be " : " must be ") + expected);
    }
}
