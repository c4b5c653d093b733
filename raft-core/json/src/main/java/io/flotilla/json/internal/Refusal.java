package io.flotilla.json.internal;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.flotilla.json.JsonCodec;
import org.jspecify.annotations.Nullable;

/** The reason why a binding refuses a value. {@link JsonCodec} adds the place. */
public final class Refusal extends RuntimeException {
    private static final int MAX_QUOTED_CHARS = 60;

    private boolean isUnknownName;

    /** The input has a field, a type or a constant that a later build may know. */
    static Refusal unknown(String reason) {
        Refusal refusal = new Refusal(reason);
        refusal.isUnknownName = true;
        return refusal;
    }

    public boolean isUnknownName() {
        return isUnknownName;
    }

    public Refusal(String reason) {
        this(reason, null);
    }

    Refusal(String reason, @Nullable Throwable cause) {
        super(reason, cause, false, false);
    }

    /** Refuses the parser's current token unless it is {@code token}. */
    static void require(JsonParser in, JsonToken token, String expected) {
        if (in.currentToken() != token) {
            throw wrongKind(in, expected);
        }
    }

    static Refusal wrongKind(JsonParser in, String expected) {
        JsonToken token = in.currentToken();
        String found = token == null
                ? "the end of the input"
                : switch (token) {
                    case START_OBJECT -> "an object";
                    case END_OBJECT -> "an empty object";
                    case START_ARRAY -> "an array";
                    case VALUE_STRING -> "a string";
                    case VALUE_NUMBER_INT -> "an integer";
                    case VALUE_NUMBER_FLOAT -> "a number with a fraction or an exponent";
                    default -> token.asString();
                };
        return new Refusal("expected " + expected + ", but found " + found);
    }

    static String quote(String text) {
        return '"' + excerpt(text, MAX_QUOTED_CHARS) + '"';
    }

    /** Shortens a client's text, and replaces its control characters, so that it can be logged. */
    public static String excerpt(String text, int maxChars) {
        String start = text.length() > maxChars ? text.substring(0, maxChars) + "..." : text;
        return start.replaceAll("[\\p{Cc}\\p{Cs}]", "?");
    }
}
