package io.flotilla.example.ondisk.node;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLDecoder;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The query parameters and body of a request. Invalid input throws an {@link HttpFailure} with status 400. */
@SuppressWarnings("ArrayRecordComponent") // instances are never compared
public record HttpRequest(Map<String, String> parameters, byte[] body) {
    static HttpRequest of(@Nullable String rawQuery, byte[] body) {
        Map<String, String> parameters = new HashMap<>();
        for (String pair : rawQuery == null ? new String[0] : rawQuery.split("&")) {
            int equals = pair.indexOf('=');
            String name = decode(equals < 0 ? pair : pair.substring(0, equals));
            if (parameters.putIfAbsent(name, equals < 0 ? "" : decode(pair.substring(equals + 1))) != null) {
                throw new HttpFailure(400, "the parameter " + name + " is given twice");
            }
        }
        return new HttpRequest(parameters, body);
    }

    /** Returns a required, non-empty parameter. */
    public String text(String name) {
        String value = parameters.getOrDefault(name, "");
        if (value.isEmpty()) {
            throw new HttpFailure(400, "the parameter " + name + " is missing");
        }
        return value;
    }

    /** Returns a required unsigned 64-bit parameter. */
    public long unsigned(String name) {
        String text = text(name);
        try {
            if (Character.isDigit(text.charAt(0))) {
                return Long.parseUnsignedLong(text);
            }
        } catch (NumberFormatException e) {
            // reported below
        }
        throw new HttpFailure(400, name + " must be a number within 0..18446744073709551615, not \"" + text + "\"");
    }

    public boolean isFalse(String name) {
        return "false".equals(parameters.get(name));
    }

    private static String decode(String text) {
        try {
            String decoded = URLDecoder.decode(text, UTF_8);
            if (decoded.indexOf('\uFFFD') < 0) {
                return decoded;
            }
        } catch (IllegalArgumentException e) {
            // reported below
        }
        throw new HttpFailure(400, "\"" + text + "\" in the query is not percent-encoded UTF-8");
    }
}
