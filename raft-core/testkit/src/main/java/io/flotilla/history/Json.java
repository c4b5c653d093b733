package io.flotilla.history;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A value read from JSON (RFC 8259), with its place.
 *
 * @param value a {@link String}, {@link Long}, {@link Double} (where there is a fraction, an exponent, or too many
 *     digits), {@link Boolean}, {@code List<Json>}, {@code Map<String, Json>} or null
 * @param column of its first character in its line, from 1, counted in characters (code points)
 */
record Json(@Nullable Object value, int column) {
    private static final JsonFactory FACTORY = JsonFactory.builder()
            .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            .streamReadConstraints(
                    StreamReadConstraints.builder().maxNestingDepth(32).build())
            .build();

    /** The parts of the parser's messages that name its own options and classes, which a user cannot change. */
    private static final Pattern INTERNALS =
            Pattern.compile(": enable `.*| \\([^()]*(?:\\[Source:|Feature ').*|, from `[^`]*`");

    /** The fields of the one object that a line holds. {@code line} is its number, for the error. */
    static Map<String, Json> parseObject(String text, int line) throws IOException, MalformedHistoryException {
        try (JsonParser in = FACTORY.createParser(text)) {
            try {
                if (in.nextToken() != JsonToken.START_OBJECT) {
                    throw new MalformedHistoryException(line, column(text, in.currentTokenLocation()), "{");
                }
                Map<String, Json> fields = readFields(in, text);
                if (in.nextToken() != null) {
                    throw new MalformedHistoryException(
                            line, column(text, in.currentTokenLocation()), "the end of the line");
                }
                return fields;
            } catch (JsonProcessingException e) {
                JsonLocation place = Objects.requireNonNullElse(e.getLocation(), in.currentLocation());
                throw new MalformedHistoryException(
                        line,
                        column(text, place),
                        "JSON: " + INTERNALS.matcher(e.getOriginalMessage()).replaceAll(""));
            }
        }
    }

    private static Json read(JsonParser in, String text) throws IOException {
        int column = column(text, in.currentTokenLocation());
        Object value = switch (in.currentToken()) {
            case START_OBJECT -> readFields(in, text);
            case START_ARRAY -> readElements(in, text);
            case VALUE_STRING -> in.getText();
            case VALUE_NUMBER_INT ->
                in.getNumberType() == JsonParser.NumberType.BIG_INTEGER
                        ? (Object) in.getDoubleValue()
                        : (Object) in.getLongValue();
            case VALUE_NUMBER_FLOAT -> in.getDoubleValue();
            case VALUE_TRUE, VALUE_FALSE -> in.getBooleanValue();
            default -> null;
        };
        return new Json(value, column);
    }

    private static Map<String, Json> readFields(JsonParser in, String text) throws IOException {
        Map<String, Json> fields = new LinkedHashMap<>();
        for (String name = in.nextFieldName(); name != null; name = in.nextFieldName()) {
            in.nextToken();
            fields.put(name, read(in, text));
        }
        return fields;
    }

    private static List<Json> readElements(JsonParser in, String text) throws IOException {
        List<Json> elements = new ArrayList<>();
        while (in.nextToken() != JsonToken.END_ARRAY) {
            elements.add(read(in, text));
        }
        return elements;
    }

    private static int column(String text, JsonLocation place) {
        return text.codePointCount(0, Math.clamp(place.getCharOffset(), 0, text.length())) + 1;
    }

    /** The elements, if this is an array. */
    @SuppressWarnings("unchecked") // the parser makes no other lists
    @Nullable
    List<Json> array() {
        return value instanceof List<?> ? (List<Json>) value : null;
    }

    /** Text, a whole number or null as JSON. */
    static String write(@Nullable Object value) {
        if (!(value instanceof String text)) {
            return String.valueOf(value);
        }
        StringBuilder out = new StringBuilder(text.length() + 2).append('"');
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            switch (c) {
                case '"', '\\' -> out.append('\\').append(c);
                case '\n' -> out.append("\\n");
                case '\r' -> out.append("\\r");
                case '\t' -> out.append("\\t");
                default -> {
                    if (c < ' ' || Character.isSurrogate(c)) {
                        out.append(String.format("\\u%04x", (int) c));
                    } else {
                        out.append(c);
                    }
                }
            }
        }
        return out.append('"').toString();
    }
}
