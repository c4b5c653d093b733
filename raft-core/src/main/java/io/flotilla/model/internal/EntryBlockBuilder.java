package io.flotilla.model.internal;

import io.flotilla.buffer.ByteView;
import io.flotilla.model.EntryBlock;
import java.nio.ByteOrder;
import java.util.List;
import org.agrona.BitUtil;
import org.jspecify.annotations.Nullable;

/**
 * Builds entry blocks. Reusable: {@link #build} copies the entries into an array of the exact size and resets the
 * builder. Not thread safe.
 */
public final class EntryBlockBuilder {
    /** From this length, a block of its own costs less than a copy into a shared block. */
    public static final int OWN_BLOCK_BYTES = 48 << 10;

    /** The bytes before the first payload of a block. */
    public static final int HEADROOM = EntryBlock.HEADER_LENGTH + EntryBlock.ENTRY_HEADER_LENGTH;

    private static final ByteOrder LE = ByteOrder.LITTLE_ENDIAN;
    private static final int INITIAL_CAPACITY = 4096;

    private final ByteView scratch = new ByteView(new byte[INITIAL_CAPACITY]);
    private int length;
    private int entryCount;

    /** Adds an entry; the payload is copied. */
    public void add(byte kind, byte[] payload) {
        int start = beginEntry(kind, payload.length);
        scratch.putBytes(start, payload);
    }

    /** Builds the block and resets the builder. Requires at least one entry. */
    public EntryBlock build(long firstIndex, long term, long groupUid) {
        if (entryCount == 0) {
            throw new IllegalStateException("a block must have at least one entry");
        }
        EntryBlock block = seal(scratch.byteArray(), 0, length, firstIndex, entryCount, term, groupUid);
        length = 0;
        entryCount = 0;
        return block;
    }

    /** A block of one entry. */
    public static EntryBlock single(byte kind, byte[] payload, long index, long term, long groupUid) {
        return of(kind, List.of(payload), index, term, groupUid);
    }

    /**
     * Turns an array into a block of one entry, by filling the {@link #HEADROOM} before its payload.
     *
     * @return null if the array is a block already, which a log may still hold
     */
    public static @Nullable EntryBlock tryAdopt(byte kind, byte[] bytes, long index, long term, long groupUid) {
        if (bytes[EntryBlock.VERSION_OFFSET] != 0) {
            return null;
        }
        new ByteView(bytes).putInt(EntryBlock.HEADER_LENGTH, bytes.length - HEADROOM, LE);
        bytes[EntryBlock.HEADER_LENGTH + EntryBlock.ENTRY_KIND_OFFSET] = kind;
        return withHeader(bytes, index, 1, term, groupUid);
    }

    /** A block of one or more entries of the same kind. Copies each payload once. */
    public static EntryBlock of(byte kind, List<byte[]> payloads, long firstIndex, long term, long groupUid) {
        return encode(kind, payloads, -1, firstIndex, term, groupUid);
    }

    /**
     * As {@link #of}, but adds a timestamp to each payload.
     *
     * @param kind {@link EntryKind#TIMER}, or a command or session kind, which is replaced by its timed form
     * @param timeMs the group time; not negative
     */
    public static EntryBlock timed(
            byte kind, List<byte[]> payloads, long timeMs, long firstIndex, long term, long groupUid) {
        byte timedKind = (byte) (kind | EntryKind.TIMER);
        if (timeMs < 0 || EntryKind.timestampLength(timedKind) == 0) {
            throw new IllegalArgumentException("an entry of kind " + kind + " cannot have the timestamp " + timeMs);
        }
        return encode(timedKind, payloads, timeMs, firstIndex, term, groupUid);
    }

    private static EntryBlock encode(
            byte kind, List<byte[]> payloads, long timeMs, long firstIndex, long term, long groupUid) {
        int timestampLength = timeMs < 0 ? 0 : Long.BYTES;
        int length = EntryBlock.HEADER_LENGTH + payloads.size() * timestampLength;
        for (int i = 0; i < payloads.size(); i++) {
            length += EntryBlock.ENTRY_HEADER_LENGTH + payloads.get(i).length;
        }
        byte[] bytes = new byte[length];
        ByteView buffer = new ByteView(bytes);
        int at = EntryBlock.HEADER_LENGTH;
        for (int i = 0; i < payloads.size(); i++) {
            byte[] payload = payloads.get(i);
            buffer.putInt(at, payload.length + timestampLength, LE);
            bytes[at + EntryBlock.ENTRY_KIND_OFFSET] = kind;
            at += EntryBlock.ENTRY_HEADER_LENGTH;
            System.arraycopy(payload, 0, bytes, at, payload.length);
            at += payload.length;
            if (timestampLength > 0) {
                buffer.putLong(at, timeMs, LE);
                at += timestampLength;
            }
        }
        return withHeader(bytes, firstIndex, payloads.size(), term, groupUid);
    }

    /** Copies encoded entries into a new array, after a new header. */
    public static EntryBlock seal(
            byte[] entries, int from, int size, long firstIndex, int count, long term, long groupUid) {
        byte[] bytes = new byte[EntryBlock.HEADER_LENGTH + size];
        System.arraycopy(entries, from, bytes, EntryBlock.HEADER_LENGTH, size);
        return withHeader(bytes, firstIndex, count, term, groupUid);
    }

    static EntryBlock withHeader(byte[] bytes, long firstIndex, int count, long term, long groupUid) {
        return withHeader(
                bytes, bytes.length, bytes.length - EntryBlock.HEADER_LENGTH, firstIndex, count, term, groupUid);
    }

    /** @param size the uncompressed length of the entries */
    static EntryBlock withHeader(
            byte[] bytes, int length, int size, long firstIndex, int count, long term, long groupUid) {
        ByteView buffer = new ByteView(bytes);
        buffer.putByte(EntryBlock.VERSION_OFFSET, (byte) EntryBlock.VERSION);
        buffer.putInt(EntryBlock.LENGTH_OFFSET, length, LE);
        buffer.putInt(EntryBlock.UNCOMPRESSED_LENGTH_OFFSET, size, LE);
        buffer.putInt(EntryBlock.ENTRY_COUNT_OFFSET, count, LE);
        buffer.putLong(EntryBlock.FIRST_INDEX_OFFSET, firstIndex, LE);
        buffer.putLong(EntryBlock.TERM_OFFSET, term, LE);

        buffer.putInt(EntryBlock.CRC_OFFSET, EntryBlock.checksum(bytes, 0, length, groupUid), LE);
        return EntryBlock.unchecked(bytes, length, count, firstIndex, term);
    }

    private int beginEntry(byte kind, int payloadLength) {
        int needed = length + EntryBlock.ENTRY_HEADER_LENGTH + payloadLength;
        if (needed > scratch.capacity()) {
            byte[] larger = new byte[BitUtil.findNextPositivePowerOfTwo(needed)];
            scratch.getBytes(0, larger, 0, length);
            scratch.wrap(larger);
        }
        scratch.putInt(length, payloadLength, LE);
        scratch.putByte(length + EntryBlock.ENTRY_KIND_OFFSET, kind);
        int start = length + EntryBlock.ENTRY_HEADER_LENGTH;
        length = needed;
        entryCount++;
        return start;
    }
}
