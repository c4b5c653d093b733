package io.flotilla.json.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import java.io.IOException;
import java.nio.CharBuffer;
import java.util.HexFormat;

/**
 * Creates every parser of this module. A map's key may have an unpaired surrogate, which is stored as an escape.
 * Jackson 2.23 refuses that escape in a field name, but not the character, so such escapes are replaced first.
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

    /** The character of the hexadecimal escape at that backslash; 0 if there is none. */
    private static char escapedAt(char[] text, int at, int end) {
        if (end - at < ESCAPE_CHARS || text[at + 1] != 'u') {
            return 0;
        }
        CharBuffer digits = CharBuffer.wrap(text, at + 2, ESCAPE_CHARS - 2);
        return digits.chars().allMatch(HexFormat::isHexDigit) ? (char) HexFormat.fromHexDigits(digits) : 0;
    }
}
