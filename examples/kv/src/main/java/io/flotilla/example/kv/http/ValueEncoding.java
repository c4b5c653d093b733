package io.flotilla.example.kv.http;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.example.kv.api.Json;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.Base64;

/** The forms that stored bytes take in a response. Each can be encoded slice by slice. */
enum ValueEncoding {
    VERBATIM,
    BASE64,
    /** The inside of a JSON string, for valid UTF-8. It has the same escapes as {@link Json#write}. */
    TEXT,
    /** As {@link #TEXT}, with U+FFFD in place of bytes that are not UTF-8. */
    LOSSY_TEXT;

    /** A multiple of 3, so that only the last slice has base64 padding. */
    static final int SLICE_BYTES = 3 * 1024;

    /** The most output for one byte of input. */
    static final int MAX_EXPANSION = 6;

    private static final int MAX_CONTINUATION_BYTES = 3;

    /** By code point below U+00A0: its escape, or an empty array if it has none. */
    private static final byte[][] ESCAPES = escapes();

    private static final byte[] LINE_SEPARATOR = escape('\u2028');
    private static final byte[] PARAGRAPH_SEPARATOR = escape('\u2029');
    private static final byte[] NO_ESCAPE = {};

    /** Returns the size of the encoded form. */
    long encodedBytes(byte[] bytes) {
        return switch (this) {
            case VERBATIM -> bytes.length;
            case BASE64 -> (bytes.length + 2L) / 3 * 4;
            case TEXT -> escapedBytes(bytes);
            case LOSSY_TEXT -> escapedBytes(replaceInvalid(bytes, 0, bytes.length));
        };
    }

    /** Encodes at most {@link #SLICE_BYTES} from an offset on, and returns the offset of the next slice. */
    int writeSlice(byte[] bytes, int from, ByteBuf out) {
        int end = Math.min(bytes.length, from + SLICE_BYTES);
        int to = this == TEXT || this == LOSSY_TEXT ? characterStart(bytes, end) : end;
        switch (this) {
            case VERBATIM -> out.writeBytes(bytes, from, to - from);
            case BASE64 -> out.writeBytes(Base64.getEncoder().encode(ByteBuffer.wrap(bytes, from, to - from)));
            case TEXT -> writeEscaped(bytes, from, to, out);
            case LOSSY_TEXT -> {
                byte[] valid = replaceInvalid(bytes, from, to);
                writeEscaped(valid, 0, valid.length, out);
            }
        }
        return to;
    }

    /** Moves an offset back to the start of its character, so that no slice ends within one. */
    private static int characterStart(byte[] bytes, int offset) {
        for (int at = offset; at < bytes.length && at >= offset - MAX_CONTINUATION_BYTES; at--) {
            if ((bytes[at] & 0xC0) != 0x80) {
                return at;
            }
        }
        return offset;
    }

    private static byte[] replaceInvalid(byte[] bytes, int from, int to) {
        return new String(bytes, from, to - from, UTF_8).getBytes(UTF_8);
    }

    private static long escapedBytes(byte[] text) {
        long size = text.length;
        for (int at = 0; at < text.length; at++) {
            int escapeBytes = escapeAt(text, at).length;
            size += escapeBytes == 0 ? 0 : escapeBytes - escapedCharacterBytes(text[at]);
        }
        return size;
    }

    /** Fills an array first, because a buffer checks its bounds and its reference count at each write. */
    private static void writeEscaped(byte[] text, int from, int to, ByteBuf out) {
        byte[] escaped = new byte[MAX_EXPANSION * (to - from)];
        int size = 0;
        for (int at = from; at < to; ) {
            byte[] escape = escapeAt(text, at);
            if (escape.length == 0) {
                escaped[size++] = text[at++];
            } else {
                System.arraycopy(escape, 0, escaped, size, escape.length);
                size += escape.length;
                at += escapedCharacterBytes(text[at]);
            }
        }
        out.writeBytes(escaped, 0, size);
    }

    private static byte[] escapeAt(byte[] text, int at) {
        return text[at] >= 0 ? ESCAPES[text[at]] : multibyteEscapeAt(text, at);
    }

    /** In UTF-8, U+0080 to U+009F are C2 80 to C2 9F, and the two separators are E2 80 A8 and E2 80 A9. */
    private static byte[] multibyteEscapeAt(byte[] text, int at) {
        if (text[at] == (byte) 0xC2 && (text[at + 1] & 0xFF) < ESCAPES.length) {
            return ESCAPES[text[at + 1] & 0xFF];
        }
        if (text[at] != (byte) 0xE2 || text[at + 1] != (byte) 0x80) {
            return NO_ESCAPE;
        }
        return text[at + 2] == (byte) 0xA8
                ? LINE_SEPARATOR
                : text[at + 2] == (byte) 0xA9 ? PARAGRAPH_SEPARATOR : NO_ESCAPE;
    }

    private static int escapedCharacterBytes(byte first) {
        return first >= 0 ? 1 : first == (byte) 0xC2 ? 2 : 3;
    }

    private static byte[][] escapes() {
        byte[][] escapes = new byte[0xA0][];
        for (char c = 0; c < escapes.length; c++) {
            escapes[c] = escape(c);
        }
        return escapes;
    }

    private static byte[] escape(char c) {
        String quoted = Json.write(String.valueOf(c));
        return quoted.charAt(1) == '\\'
                ? quoted.substring(1, quoted.length() - 1).getBytes(US_ASCII)
                : new byte[0];
    }
}
