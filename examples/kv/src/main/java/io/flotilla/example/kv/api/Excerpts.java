package io.flotilla.example.kv.api;

/** Shortens text that may come from a client, so that a large request cannot cause a large error. Thread safe. */
public final class Excerpts {
    private static final int VALUE_CHARS = 100;
    private static final int MESSAGE_CHARS = 4000;

    private Excerpts() {}

    /** Returns a name or value in quotes, with at most 100 of its characters. */
    public static String quoted(String text) {
        return "\"" + shorten(text, VALUE_CHARS) + "\"";
    }

    /** Returns at most 4,000 characters of an error message. Its start and its end, with the remedy, are kept. */
    public static String message(String text) {
        return shorten(text, MESSAGE_CHARS);
    }

    private static String shorten(String text, int maxChars) {
        int count = text.codePointCount(0, text.length());
        if (count <= maxChars) {
            return text;
        }
        return text.substring(0, text.offsetByCodePoints(0, maxChars / 2))
                + "[" + (count - maxChars) + " characters omitted]"
                + text.substring(text.offsetByCodePoints(text.length(), -maxChars / 2));
    }
}
