package io.flotilla.example.kv.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.buffer.ByteView;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.CharacterCodingException;
import java.util.Arrays;

/**
 * Parses an {@code application/x-www-form-urlencoded} form pair by pair. It scans unencoded runs, which usually make
 * up most of a large value, eight bytes at a time.
 */
final class FormReader {
    private static final byte[] NOTHING = new byte[0];
    private static final long ONES = 0x0101_0101_0101_0101L;
    private static final long HIGH_BITS = 0x8080_8080_8080_8080L;
    private static final byte NO_DIGIT = -1;

    /** The value of each byte as a hexadecimal digit. */
    private static final byte[] DIGITS = digits();

    private final byte[] form;
    private final ByteView words;
    private int at;
    private String name = "";
    private byte[] value = NOTHING;

    FormReader(byte[] form) {
        this.form = form;
        this.words = new ByteView(form);
    }

    /** Reads the next pair; false if there is none. */
    boolean next() throws BadRequestException {
        while (at < form.length && form[at] == '&') {
            at++;
        }
        if (at == form.length) {
            return false;
        }
        name = text(decodeUntil('='));
        if (at < form.length && form[at] == '=') {
            at++;
            value = decodeUntil('&');
        } else {
            value = NOTHING;
        }
        return true;
    }

    /** Returns the decoded name of the current pair. */
    String name() {
        return name;
    }

    /** Returns the decoded bytes of the current value. */
    byte[] value() {
        return value;
    }

    /** Decodes up to {@code end}, an ampersand or the end of the form, and stops there. */
    private byte[] decodeUntil(char end) throws BadRequestException {
        int start = at;
        at = unescapedRunEnd(start, end);
        if (at == form.length || form[at] == end || form[at] == '&') {
            return Arrays.copyOfRange(form, start, at);
        }
        byte[] out = new byte[partEnd(at, end) - start];
        int length = at - start;
        System.arraycopy(form, start, out, 0, length);
        while (at < form.length && form[at] != end && form[at] != '&') {
            byte b = form[at++];
            if (b == '%') {
                b = decodeEscape();
            } else if (b == '+') {
                b = ' ';
            }
            out[length++] = b;
        }
        return Arrays.copyOf(out, length);
    }

    private byte decodeEscape() throws BadRequestException {
        if (at + 2 > form.length || form[at] == '&' || form[at + 1] == '&') {
            throw new BadRequestException("a percent sign is followed by fewer than two hexadecimal digits");
        }
        int high = DIGITS[form[at] & 0xFF];
        int low = DIGITS[form[at + 1] & 0xFF];
        if (high == NO_DIGIT || low == NO_DIGIT) {
            throw new BadRequestException("a percent sign is not followed by two hexadecimal digits");
        }
        at += 2;
        return (byte) (high << 4 | low);
    }

    private int partEnd(int from, char end) {
        int i = from;
        while (i < form.length && form[i] != end && form[i] != '&') {
            i++;
        }
        return i;
    }

    /** Returns the position of the next {@code end}, ampersand, percent sign or plus; or the length of the form. */
    private int unescapedRunEnd(int from, char end) {
        int i = from;
        long ends = ONES * end;
        while (i + Long.BYTES <= form.length) {
            long word = words.getLong(i, ByteOrder.nativeOrder());
            if ((zeroByteMask(word ^ ends)
                            | zeroByteMask(word ^ ONES * '&')
                            | zeroByteMask(word ^ ONES * '%')
                            | zeroByteMask(word ^ ONES * '+'))
                    != 0) {
                break;
            }
            i += Long.BYTES;
        }
        while (i < form.length && form[i] != end && form[i] != '&' && form[i] != '%' && form[i] != '+') {
            i++;
        }
        return i;
    }

    /** Returns nonzero exactly if {@code word} has a zero byte. */
    private static long zeroByteMask(long word) {
        return (word - ONES) & ~word & HIGH_BITS;
    }

    private static String text(byte[] bytes) throws BadRequestException {
        for (byte b : bytes) {
            if (b < 0) {
                return decoded(bytes);
            }
        }
        return new String(bytes, ISO_8859_1);
    }

    private static String decoded(byte[] bytes) throws BadRequestException {
        try {
            return UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
        } catch (CharacterCodingException e) {
            throw new BadRequestException("the name of a parameter is not UTF-8");
        }
    }

    private static byte[] digits() {
        byte[] digits = new byte[256];
        for (int i = 0; i < digits.length; i++) {
            digits[i] = i < 128 ? (byte) Character.digit(i, 16) : NO_DIGIT;
        }
        return digits;
    }
}
