package io.flotilla.shards;

import io.flotilla.shards.format.Names;
import io.flotilla.shards.partition.OutsideLimits;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Arrays;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * The place of a key among those with the same index term. Sort keys are compared by their unsigned bytes, so give one
 * term only sort keys of one type. Immutable.
 *
 * <p>A value outside its limits throws {@link IllegalArgumentException}, with the same effect as in a method of {@link
 * Partition}.
 */
public final class SortKey implements Comparable<SortKey> {
    /** The most bytes of a sort key. */
    public static final int MAX_BYTES = 255;

    private final byte[] bytes;

    private SortKey(byte[] bytes) {
        this.bytes = bytes;
    }

    /** Sorts in the order of the numbers, negative ones first. */
    public static SortKey of(long number) {
        return new SortKey(
                ByteBuffer.allocate(Long.BYTES).putLong(number ^ Long.MIN_VALUE).array());
    }

    /** Sorts earlier dates first, to the nanosecond. */
    public static SortKey of(Instant date) {
        Instant known = present(date);
        return new SortKey(ByteBuffer.allocate(Long.BYTES + Integer.BYTES)
                .putLong(known.getEpochSecond() ^ Long.MIN_VALUE)
                .putInt(known.getNano())
                .array());
    }

    /**
     * Sorts by Unicode code points, and not by the rules of a language.
     *
     * @param text 1 to {@value #MAX_BYTES} bytes in UTF-8
     */
    public static SortKey of(String text) {
        return new SortKey(Names.encode("a sort key", present(text), OutsideLimits::new));
    }

    /** @param bytes 1 to {@value #MAX_BYTES} bytes; the array is copied */
    public static SortKey of(byte[] bytes) {
        if (present(bytes).length < 1 || bytes.length > MAX_BYTES) {
            throw new OutsideLimits("a sort key must have 1 to " + MAX_BYTES + " bytes, not " + bytes.length);
        }
        return new SortKey(bytes.clone());
    }

    /** Returns a copy of the bytes. */
    public byte[] bytes() {
        return bytes.clone();
    }

    @Override
    public int compareTo(SortKey other) {
        return Arrays.compareUnsigned(bytes, other.bytes);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof SortKey key && Arrays.equals(bytes, key.bytes);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(bytes);
    }

    @Override
    public String toString() {
        return "0x" + HexFormat.of().formatHex(bytes);
    }

    private static <T> T present(@Nullable T value) {
        if (value == null) {
            throw new OutsideLimits("a sort key must not be null");
        }
        return value;
    }
}
