package io.flotilla.model;

import static io.flotilla.model.EntryBlock.CODEC_OFFSET;
import static io.flotilla.model.EntryBlock.ENTRY_COUNT_OFFSET;
import static io.flotilla.model.EntryBlock.ENTRY_HEADER_LENGTH;
import static io.flotilla.model.EntryBlock.FIRST_INDEX_OFFSET;
import static io.flotilla.model.EntryBlock.FLAGS_OFFSET;
import static io.flotilla.model.EntryBlock.HEADER_LENGTH;
import static io.flotilla.model.EntryBlock.LENGTH_OFFSET;
import static io.flotilla.model.EntryBlock.RESERVED_OFFSET;
import static io.flotilla.model.EntryBlock.TERM_OFFSET;
import static io.flotilla.model.EntryBlock.UNCOMPRESSED_LENGTH_OFFSET;
import static io.flotilla.model.EntryBlock.VERSION;
import static io.flotilla.model.EntryBlock.VERSION_OFFSET;

import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.PackedBlocks;
import io.flotilla.model.internal.SessionEntry;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/** Validates the structure of an entry block before its bytes are trusted. */
final class BlockCheck {
    private static final VarHandle INTS = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);
    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

    private static final int MAX_CODEC = Lz4Blocks.CODEC | PackedBlocks.CODEC;
    private static final int ANY_KIND = -1;

    private BlockCheck() {}

    static int intAt(byte[] bytes, int position) {
        return (int) INTS.get(bytes, position);
    }

    static long longAt(byte[] bytes, int position) {
        return (long) LONGS.get(bytes, position);
    }

    /** Validates the header and entry lengths of the block at {@code offset}, and returns its length. */
    static int validateStructure(byte[] bytes, int offset, int available) {
        check(available >= HEADER_LENGTH, "a block's length in bytes must be at least ", HEADER_LENGTH, available);
        int version = bytes[offset + VERSION_OFFSET];
        check(version == VERSION, "block version must be ", VERSION, version);
        check(bytes[offset + FLAGS_OFFSET] == 0, "block flags must be ", 0, bytes[offset + FLAGS_OFFSET]);
        int codec = bytes[offset + CODEC_OFFSET];
        boolean compressed = (codec & Lz4Blocks.CODEC) != 0;
        boolean packed = (codec & PackedBlocks.CODEC) != 0;
        check(codec >= 0 && codec <= MAX_CODEC, "block codec must be 0 to ", MAX_CODEC, codec);
        check(bytes[offset + RESERVED_OFFSET] == 0, "reserved byte must be ", 0, bytes[offset + RESERVED_OFFSET]);
        int length = intAt(bytes, offset + LENGTH_OFFSET);
        check(length >= HEADER_LENGTH && length <= available, "block length must be within ", available, length);
        int uncompressed = intAt(bytes, offset + UNCOMPRESSED_LENGTH_OFFSET);
        check(
                codec != 0 || uncompressed == length - HEADER_LENGTH,
                "length of entries must be ",
                length - HEADER_LENGTH,
                uncompressed);
        int count = intAt(bytes, offset + ENTRY_COUNT_OFFSET);
        int most = uncompressed / (ENTRY_HEADER_LENGTH + (packed ? SessionEntry.HEADER_LENGTH : 0));
        check(count >= 1 && count <= most, "entry count must be at least 1 and at most ", most, count);
        long first = longAt(bytes, offset + FIRST_INDEX_OFFSET);
        check(first >= 1 && first <= Long.MAX_VALUE - count, "first index must be at least ", 1, first);
        long term = longAt(bytes, offset + TERM_OFFSET);
        check(term >= 1, "term must be at least ", 1, term);
        check(
                codec == 0 || uncompressed <= Lz4Blocks.MAX_ENTRIES_BYTES,
                "uncompressed length must be at most ",
                Lz4Blocks.MAX_ENTRIES_BYTES,
                uncompressed);
        if (compressed) {
            check(length > Lz4Blocks.DATA_OFFSET, "block length must be above ", Lz4Blocks.DATA_OFFSET, length);
        } else if (packed) {
            int expected = (int) PackedBlocks.length(uncompressed, count);
            check(length == expected, "the length of the packed block must be ", expected, length);
            validatePacked(bytes, offset, length, count);
        } else {
            validateEntries(bytes, offset, HEADER_LENGTH, length, count, ANY_KIND);
        }
        return length;
    }

    private static void validatePacked(byte[] bytes, int offset, int length, int count) {
        byte kind = bytes[offset + HEADER_LENGTH];
        if (!EntryKind.isSession(kind)
                || !SessionEntry.canStartRun(bytes, offset + PackedBlocks.SESSION_OFFSET, count)) {
            throw new CorruptBlockException(
                    "a packed block must start with the header of a session's command, found kind " + kind
                            + " and operation " + bytes[offset + PackedBlocks.SESSION_OFFSET]);
        }
        validateEntries(bytes, offset, PackedBlocks.ENTRIES_OFFSET, length, count, kind);
    }

    /** Builds error messages only on failure, because this runs for every entry that is received or read. */
    private static void validateEntries(byte[] bytes, int offset, int start, int length, int count, int kind) {
        int position = start;
        for (int i = 0; i < count; i++) {
            int left = length - position - ENTRY_HEADER_LENGTH;
            int payload = left < 0 ? -1 : intAt(bytes, offset + position);
            if (payload < 0 || payload > left) {
                throw new CorruptBlockException("entry " + i + " of " + count + " at byte " + position
                        + " must have a length within " + left + ", found " + payload);
            }
            byte found = bytes[offset + position + EntryBlock.ENTRY_KIND_OFFSET];
            check(kind == ANY_KIND || found == kind, "each entry of the packed block must have kind ", kind, found);
            if (payload < Long.BYTES) {
                int least = EntryKind.timestampLength(found);
                check(payload >= least, "the length of an entry with a timestamp must be at least ", least, payload);
            }
            position += ENTRY_HEADER_LENGTH + payload;
        }
        if (position != length) {
            throw new CorruptBlockException("entries must end at " + length + ", found " + position);
        }
    }

    private static void check(boolean holds, String expected, int bound, long found) {
        if (!holds) {
            throw new CorruptBlockException(expected + bound + ", found " + found);
        }
    }
}
