package io.flotilla.buffer;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import org.agrona.AsciiEncoding;
import org.agrona.AsciiNumberFormatException;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The methods of {@link DirectBuffer} that follow from its few basic reads. Users call them on a command's buffer, so
 * they answer as Agrona's own buffers do.
 */
abstract sealed class DerivedReads implements DirectBuffer permits ByteView {
    static final ByteOrder NATIVE = ByteOrder.nativeOrder();

    @Override
    public final void checkLimit(int limit) {
        boundsCheck(0, Math.max(limit, 0));
    }

    @Override
    public final short getShort(int index) {
        return getShort(index, NATIVE);
    }

    @Override
    public final int getInt(int index) {
        return getInt(index, NATIVE);
    }

    @Override
    public final long getLong(int index) {
        return getLong(index, NATIVE);
    }

    @Override
    public final char getChar(int index) {
        return getChar(index, NATIVE);
    }

    @Override
    public final char getChar(int index, ByteOrder order) {
        return (char) getShort(index, order);
    }

    @Override
    public final float getFloat(int index) {
        return getFloat(index, NATIVE);
    }

    @Override
    public final float getFloat(int index, ByteOrder order) {
        return Float.intBitsToFloat(getInt(index, order));
    }

    @Override
    public final double getDouble(int index) {
        return getDouble(index, NATIVE);
    }

    @Override
    public final double getDouble(int index, ByteOrder order) {
        return Double.longBitsToDouble(getLong(index, order));
    }

    @Override
    public final void getBytes(int index, byte[] to) {
        getBytes(index, to, 0, to.length);
    }

    @Override
    public final void getBytes(int index, ByteBuffer to, int length) {
        getBytes(index, to, to.position(), length);
        to.position(to.position() + length);
    }

    @Override
    public final int parseIntAscii(int index, int length) {
        return AsciiEncoding.parseIntAscii(getStringWithoutLengthAscii(index, length), 0, length);
    }

    @Override
    public final long parseLongAscii(int index, int length) {
        return AsciiEncoding.parseLongAscii(getStringWithoutLengthAscii(index, length), 0, length);
    }

    @Override
    public final int parseNaturalIntAscii(int index, int length) {
        return AsciiEncoding.parseIntAscii(unsignedText(index, length), 0, length);
    }

    @Override
    public final long parseNaturalLongAscii(int index, int length) {
        return AsciiEncoding.parseLongAscii(unsignedText(index, length), 0, length);
    }

    private String unsignedText(int index, int length) {
        String text = getStringWithoutLengthAscii(index, length);
        if (text.startsWith("-")) {
            throw new AsciiNumberFormatException("a natural number has no sign: " + text);
        }
        return text;
    }

    @Override
    public final String getStringAscii(int index) {
        return getStringAscii(index, NATIVE);
    }

    @Override
    public final String getStringAscii(int index, ByteOrder order) {
        return getStringAscii(index, getInt(index, order));
    }

    @Override
    public final String getStringAscii(int index, int length) {
        return getStringWithoutLengthAscii(index + STR_HEADER_LEN, length);
    }

    @Override
    public final int getStringAscii(int index, Appendable to) {
        return getStringAscii(index, to, NATIVE);
    }

    @Override
    public final int getStringAscii(int index, Appendable to, ByteOrder order) {
        return getStringAscii(index, getInt(index, order), to);
    }

    @Override
    public final int getStringAscii(int index, int length, Appendable to) {
        return getStringWithoutLengthAscii(index + STR_HEADER_LEN, length, to);
    }

    @Override
    public final String getStringWithoutLengthAscii(int index, int length) {
        return new String(copy(this, index, length), US_ASCII);
    }

    @Override
    public final int getStringWithoutLengthAscii(int index, int length, Appendable to) {
        try {
            for (byte each : copy(this, index, length)) {
                to.append(each < 0 ? '?' : (char) each);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return length;
    }

    @Override
    public final String getStringUtf8(int index) {
        return getStringUtf8(index, NATIVE);
    }

    @Override
    public final String getStringUtf8(int index, ByteOrder order) {
        return getStringUtf8(index, getInt(index, order));
    }

    @Override
    public final String getStringUtf8(int index, int length) {
        return getStringWithoutLengthUtf8(index + STR_HEADER_LEN, length);
    }

    @Override
    public final String getStringWithoutLengthUtf8(int index, int length) {
        return new String(copy(this, index, length), UTF_8);
    }

    @Override
    public final int compareTo(DirectBuffer other) {
        return Arrays.compare(copy(this), copy(other));
    }

    @Override
    public final boolean equals(@Nullable Object other) {
        return other instanceof DerivedReads view && Arrays.equals(copy(this), copy(view));
    }

    @Override
    public final int hashCode() {
        return Arrays.hashCode(copy(this));
    }

    private static byte[] copy(DirectBuffer from) {
        return copy(from, 0, from.capacity());
    }

    private static byte[] copy(DirectBuffer from, int index, int length) {
        from.boundsCheck(index, length); // first, because the length may come from the bytes
        byte[] bytes = new byte[length];
        from.getBytes(index, bytes);
        return bytes;
    }
}
