package io.flotilla.example.benchmark;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import java.util.OptionalDouble;
import java.util.stream.Stream;

/** The JSON result of one run. Keys are matched at any nesting depth. */
record RunLine(String json) {
    /** Which system ran: {@code flotilla} or a peer. */
    String system() {
        return text("system");
    }

    /** False if the run failed, or its replicas differed in the end. */
    boolean isValid() {
        return values("failed").findAny().isEmpty() && !text("replicas_agree").equals("false");
    }

    /** Returns a number; empty if the key is missing. */
    OptionalDouble number(String key) {
        return values(key)
                .filter(JsonPrimitive::isNumber)
                .mapToDouble(JsonPrimitive::getAsDouble)
                .findFirst();
    }

    /** Returns a string; empty if the key is missing. */
    String text(String key) {
        return values(key).map(JsonPrimitive::getAsString).findFirst().orElse("");
    }

    private Stream<JsonPrimitive> values(String key) {
        return values(JsonParser.parseString(json), key);
    }

    private static Stream<JsonPrimitive> values(JsonElement element, String key) {
        if (!(element instanceof JsonObject object)) {
            return Stream.empty();
        }
        return object.entrySet().stream()
                .flatMap(field -> field.getKey().equals(key) && field.getValue() instanceof JsonPrimitive value
                        ? Stream.of(value)
                        : values(field.getValue(), key));
    }
}
