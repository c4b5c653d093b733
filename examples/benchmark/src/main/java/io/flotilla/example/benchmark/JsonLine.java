package io.flotilla.example.benchmark;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A flat JSON object on one line, with its keys in insertion order. */
final class JsonLine {
    private static final double PRECISE_BELOW = 100;
    private static final double THOUSANDTHS = 1000;
    private static final Gson GSON =
            new GsonBuilder().serializeNulls().disableHtmlEscaping().create();

    private final Map<String, @Nullable Object> values = new LinkedHashMap<>();

    /** Puts a number, a boolean, a text or null. Numbers that are not finite become null. */
    JsonLine put(String key, @Nullable Object value) {
        values.put(key, value instanceof Double number ? round(number) : value);
        return this;
    }

    @Override
    public String toString() {
        return GSON.toJson(values);
    }

    private static @Nullable Number round(double number) {
        if (!Double.isFinite(number)) {
            return null;
        }
        if (Math.abs(number) >= PRECISE_BELOW) {
            return Math.round(number);
        }
        return Math.round(number * THOUSANDTHS) / THOUSANDTHS;
    }
}
