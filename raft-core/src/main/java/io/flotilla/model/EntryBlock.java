package io.flotilla.model;

import io.flotilla.model.internal.EntryBlockBuilder;
import io.flotilla.model.internal.EntryCursor;
import io.flotilla.model.internal.PackedBlocks;
import java.util.Objects;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The unit of the log: consecutive entries of one group and term in one byte range. The in-memory log, the store, the
 * network and the state machine all use the same bytes without re-encoding.
 *
 * <pre>
 * header (little endian)                      entry
 *   0  u8   version (1)                         0  i32  payload length
 *   1  u8   flags (0)                           4  u8   kind ({@code EntryKind})
 *   2  u8   codec (1 = LZ4, 2 = packed)         5       payload
 *   3  u8   reserved (0)
 *   4  i32  length, header included
 *   8  i32  uncompressed length of the entries
 *  12  i32  entry count
 *  16  i64  first index
 *  24  i64  term
 *  32  i32  CRC32C of groupUid (8 bytes), header without this field, entries
 *  36       entries
 * </pre>
 *
 * <p>The codec is 0 for none, or the sum of those that apply. A packed block stores commands of one session under one
 * session header.
 *
 * <p>The checksum is seeded with the groupUid, so a block fails verification in another group, or in another
 * incarnation of the same group id. Immutable: the backing array may be shared with other blocks and must not be
 * modified. Block boundaries have no meaning in the protocol.
 */
public final class EntryBlock {
    public static final int VERSION = 1;
    public static final int VERSION_OFFSET = 0;
    public static final int FLAGS_OFFSET = 1;
    public static final int CODEC_OFFSET = 2;
    public static final int RESERVED_OFFSET = 3;
    public static final int LENGTH_OFFSET = 4;
    public static final int UNCOMPRESSED_LENGTH_OFFSET = 8;
    public static final int ENTRY_COUNT_OFFSET = 12;
    public static final int FIRST_INDEX_OFFSET = 16;
    public static final int TERM_OFFSET = 24;
    public static final int CRC_OFFSET = 32;
    public static final int HEADER_LENGTH = 36;
    public static final int ENTRY_KIND_OFFSET = 4;
    public static final int ENTRY_HEADER_LENGTH = 5;

    private final byte[] bytes;
    private final int offset;
    private final int length;
    private final int entryCount;
    private final long firstIndex;
    private final long term;

    /** The block from which this one was compressed, until its first use. A race only costs a decompression. */
    private @Nullable EntryBlock original;

    EntryBlock(byte[] bytes, int offset, int length, int entryCount, long firstIndex, long term) {
        this.bytes = bytes;
        this.offset = offset;
        this.length = length;
        this.entryCount = entryCount;
        this.firstIndex = firstIndex;
        this.term = term;
    }

    /**
     * Parses a block read from the network or disk, verifying its structure, entry lengths and checksum. The array is
     * retained, not copied.
     *
     * @throws CorruptBlockException if verification fails; the message gives the actual and expected values
     */
    public static EntryBlock parse(byte[] bytes, int offset, int available, long groupUid) {
        Objects.checkFromIndexSize(offset, available, bytes.length);
        int length = BlockCheck.validateStructure(bytes, offset, available);
        int crc = BlockCheck.intAt(bytes, offset + CRC_OFFSET);
        int expected = checksum(bytes, offset, length, groupUid);
        if (crc != expected) {
            throw new CorruptBlockException("block checksum is " + Integer.toHexString(crc) + ", expected "
                    + Integer.toHexString(expected) + " (first index "
                    + BlockCheck.longAt(bytes, offset + FIRST_INDEX_OFFSET) + ", groupUid "
                    + Long.toHexString(groupUid) + ")");
        }
        return new EntryBlock(
                bytes,
                offset,
                length,
                BlockCheck.intAt(bytes, offset + ENTRY_COUNT_OFFSET),
                BlockCheck.longAt(bytes, offset + FIRST_INDEX_OFFSET),
                BlockCheck.longAt(bytes, offset + TERM_OFFSET));
    }

    /**
     * Wraps a whole block that this process has encoded, without a check.
     *
     * @hidden
     */
    @SuppressWarnings("InvalidBlockTag") // Error Prone does not know the standard tag @hidden
    public static EntryBlock unchecked(byte[] bytes, int length, int entryCount, long firstIndex, long term) {
        return new EntryBlock(bytes, 0, length, entryCount, firstIndex, term);
    }

    /**
     * The checksum of a whole block whose bytes begin at {@code offset}; the stored checksum itself is left out.
     *
     * @hidden
     */
    @SuppressWarnings("InvalidBlockTag") // Error Prone does not know the standard tag @hidden
    public static int checksum(byte[] bytes, int offset, int length, long groupUid) {
        CRC32C crc = new CRC32C();
        for (int shift = 0; shift < Long.SIZE; shift += Byte.SIZE) {
            crc.update((int) (groupUid >>> shift));
        }
        crc.update(bytes, offset, CRC_OFFSET);
        crc.update(bytes, offset + HEADER_LENGTH, length - HEADER_LENGTH);
        return (int) crc.getValue();
    }

    /** The array that holds the block; read only. */
    public byte[] bytes() {
        return bytes;
    }

    /** The offset of the block in {@link #bytes()}. */
    public int offset() {
        return offset;
    }

    /** Length of the block in bytes, header included. */
    public int length() {
        return length;
    }

    /** Number of entries, at least 1. */
    public int entryCount() {
        return entryCount;
    }

    /** Index of the first entry, at least 1. */
    public long firstIndex() {
        return firstIndex;
    }

    /** Index of the last entry. */
    public long lastIndex() {
        return firstIndex + entryCount - 1;
    }

    /** Term of every entry, at least 1. */
    public long term() {
        return term;
    }

    /** The {@code EntryKind} shared by all entries of the block. A membership entry always has a block to itself. */
    public byte kind() {
        return bytes[offset + HEADER_LENGTH + (isCompressed() ? 0 : ENTRY_KIND_OFFSET)];
    }

    /** Whether the entries are stored with a codec, so that they must be {@linkplain #decompress decompressed}. */
    public boolean isCompressed() {
        return bytes[offset + CODEC_OFFSET] != 0;
    }

    /**
     * Whether the block is packed, and not compressed with LZ4.
     *
     * @hidden
     */
    @SuppressWarnings("InvalidBlockTag") // Error Prone does not know the standard tag @hidden
    public boolean isPacked() {
        return codec() == PackedBlocks.CODEC;
    }

    byte codec() {
        return bytes[offset + CODEC_OFFSET];
    }

    private boolean hasLz4() {
        return (codec() & Lz4Blocks.CODEC) != 0;
    }

    /** Length of the block in bytes once it is decompressed, header included. */
    public int uncompressedLength() {
        return HEADER_LENGTH + BlockCheck.intAt(bytes, offset + UNCOMPRESSED_LENGTH_OFFSET);
    }

    /** Returns a copy compressed with LZ4, or this block if it is small or would shrink by less than an eighth. */
    public EntryBlock compress(long groupUid) {
        if (hasLz4()) {
            return this;
        }
        EntryBlock result = Lz4Blocks.compress(this, groupUid);
        result.original = result.hasLz4() ? this : null;
        return result;
    }

    /**
     * Returns an uncompressed copy, or this block if it is not compressed. The copy may lack a checksum, so it must not
     * be stored or sent.
     *
     * @throws CorruptBlockException if the compressed entries are malformed, which {@link #parse} does not check
     */
    public EntryBlock decompress() {
        EntryBlock block = withoutLz4();
        return block.isPacked() ? PackedBlocks.unpack(block) : block;
    }

    /**
     * As {@link #decompress}, but leaves a packed block packed.
     *
     * @hidden
     */
    @SuppressWarnings("InvalidBlockTag") // Error Prone does not know the standard tag @hidden
    public EntryBlock withoutLz4() {
        EntryBlock cached = original;
        if (cached != null) {
            original = null;
            return cached;
        }
        return hasLz4() ? Lz4Blocks.decompress(this) : this;
    }

    /** True if {@code index} lies in the block. */
    public boolean contains(long index) {
        return index >= firstIndex && index <= lastIndex();
    }

    /**
     * Returns entries {@code [low, high)} as a block with a new header and checksum, or this block if the range covers
     * it. Needed only rarely, for flow control and log conflicts.
     *
     * @throws IllegalArgumentException if the range is empty or not within the block
     */
    public EntryBlock slice(long low, long high, long groupUid) {
        if (low < firstIndex || high > lastIndex() + 1 || low >= high) {
            throw new IllegalArgumentException("range [" + low + ", " + high + ") is not within " + this);
        }
        if (low == firstIndex && high == lastIndex() + 1) {
            return this;
        }
        if (isCompressed()) {
            EntryBlock plain = decompress().slice(low, high, groupUid);
            return hasLz4() ? plain.compress(groupUid) : plain;
        }
        EntryCursor cursor = new EntryCursor();
        cursor.wrap(this);
        int from = HEADER_LENGTH;
        int to = length;
        while (cursor.next()) {
            int start = cursor.payloadOffset() - ENTRY_HEADER_LENGTH - offset;
            if (cursor.index() == low) {
                from = start;
            }
            if (cursor.index() == high) {
                to = start;
                break;
            }
        }
        return EntryBlockBuilder.seal(bytes, offset + from, to - from, low, (int) (high - low), term, groupUid);
    }

    @Override
    public String toString() {
        return "block[" + firstIndex + ".." + lastIndex() + " t" + term + ", " + length + " bytes]";
    }
}
