package io.flotilla.json.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import java.io.IOException;
import java.util.HexFormat;

/**
 * Creates parsers that read escapes as Jackson 2.21 does, so that stored rows and commands keep their meaning. A map's
 * key may have an unpaired surrogate. Jackson 2.23 refuses its escape in a field name, but not the character itself.
 */
public final class Parsers {
    private static final char BYTE_ORDER_MARK = 0xFEFF;
    private static final int ESCAPE_CHARS = 6;

    private Parsers() {}

    /** Parses UTF-8, after any byte order mark. */
    static JsonParser of(JsonFactory factory, byte[] json) throws IOException {
        char[] text = new String(json, UTF_8).toCharArray();
        return of(factory, text, text.length > 0 && text[0] == BYTE_ORDER_MARK ? 1 : 0, text.length);
    }

    /** Parses the range {@code [start, end)}, which it overwrites. */
    public static JsonParser of(JsonFactory factory, char[] text, int start, int end) throws IOException {
        int to = start;
        for (int from = start; from < end; ) {
            char next = text[from++];
            if (next == '\\' && from < end) {
                char escaped = escapedAt(text, from - 1, end);
                if (Character.isSurrogate(escaped)) {
                    next = escaped;
                    from += ESCAPE_CHARS - 1;
                } else {
                    text[to++] = next;
                    next = text[from++]; // it may be a backslash, which begins no escape
                }
            }
            text[to++] = next;
        }
        return factory.createParser(text, start, to - start);
    }

    /** The character of the hexadecimal escape at that backslash; 0 if there is none. Normalizes its digits. */
    private static char escapedAt(char[] text, int at, int end) {
        if (end - at < ESCAPE_CHARS || text[at + 1] != 'u') {
            return 0;
        }
        int value = 0;
        for (int i = at + 2; i < at + ESCAPE_CHARS; i++) {
            int digit = text[i] & 0xFF; // Jackson 2.21 ignores the high byte
            if (!HexFormat.isHexDigit(digit)) {
                return 0;
            }
            text[i] = (char) digit;
            value = value << 4 | HexFormat.fromHexDigit(digit);
        }
        return (char) value;
    }
}
