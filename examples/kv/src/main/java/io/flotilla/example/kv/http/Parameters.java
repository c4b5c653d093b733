package io.flotilla.example.kv.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.example.kv.api.Excerpts;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The parameters of a request, from its query and its form body. Values are the decoded bytes, and need not be text. A
 * duplicate name is refused as ambiguous.
 */
final class Parameters {
    private final Map<String, byte[]> values = new HashMap<>();

    /** Adds the parameters of a query string. */
    void addQuery(String query) throws BadRequestException {
        if (!query.isEmpty()) {
            addForm(query.getBytes(ISO_8859_1));
        }
    }

    /** Adds the parameters of a form body. */
    void addForm(byte[] form) throws BadRequestException {
        FormReader reader = new FormReader(form);
        while (reader.next()) {
            if (values.putIfAbsent(reader.name(), reader.value()) != null) {
                throw new BadRequestException(
                        "parameter " + Excerpts.quoted(reader.name()) + " is given more than once");
            }
        }
    }

    /**
     * Refuses unknown parameters. Ignoring a misspelled name, or the text after an unescaped ampersand in a value,
     * would change the meaning of the request.
     */
    Parameters allowOnly(String... known) throws BadRequestException {
        List<String> names = List.of(known);
        for (String name : values.keySet()) {
            if (!names.contains(name)) {
                throw new BadRequestException("parameter " + Excerpts.quoted(name) + " is unknown; valid parameters: "
                        + String.join(", ", names) + ". An & or = in a value has to be percent-encoded");
            }
        }
        return this;
    }

    /** Returns a value; null if it is missing. */
    byte @Nullable [] get(String name) {
        return values.get(name);
    }

    byte[] require(String name) throws BadRequestException {
        byte[] value = values.get(name);
        if (value == null) {
            throw new BadRequestException("parameter \"" + name + "\" is missing");
        }
        return value;
    }

    /** Parses {@code true} or {@code false}. A missing or empty value is false. */
    boolean isTrue(String name) throws BadRequestException {
        return flag(name, false);
    }

    /** Parses {@code true} or {@code false}. A missing or empty value gives {@code otherwise}. */
    boolean flag(String name, boolean otherwise) throws BadRequestException {
        String text = new String(orEmpty(name), UTF_8);
        return switch (text) {
            case "true" -> true;
            case "false" -> false;
            case "" -> otherwise;
            default ->
                throw new BadRequestException(
                        "parameter \"" + name + "\" must be true or false, not " + Excerpts.quoted(text));
        };
    }

    boolean isEmpty() {
        return values.isEmpty();
    }

    byte[] orEmpty(String name) {
        return values.getOrDefault(name, new byte[0]);
    }

    String text(String name) throws BadRequestException {
        return new String(require(name), UTF_8);
    }

    /** A required whole number of at least 0. */
    long number(String name) throws BadRequestException {
        String text = text(name);
        if (!text.matches("[0-9]{1,18}")) {
            throw new BadRequestException(
                    "parameter \"" + name + "\" must be a whole number of at least 0, not " + Excerpts.quoted(text));
        }
        return Long.parseLong(text);
    }
}
