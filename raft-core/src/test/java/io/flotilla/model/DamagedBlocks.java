package io.flotilla.model;

import io.flotilla.model.internal.EntryBlockBuilder;
import io.flotilla.model.internal.EntryKind;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;

/** Builds malformed blocks with valid checksums, as a host with faulty memory could write them. */
public final class DamagedBlocks {
    static final long UID = 7;

    private DamagedBlocks() {}

    /** Returns a compressed block of two entries that cannot be decompressed. */
    public static EntryBlock compressed(long firstIndex, long term) {
        List<byte[]> payloads = List.of(new byte[300], new byte[300]);
        return withUncompressedLength(
                EntryBlockBuilder.of(EntryKind.COMMAND, payloads, firstIndex, term, UID)
                        .compress(UID),
                100);
    }

    static EntryBlock withUncompressedLength(EntryBlock block, int length) {
        byte[] bytes = block.bytes().clone();
        ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN).putInt(EntryBlock.UNCOMPRESSED_LENGTH_OFFSET, length);
        return parseWithNewChecksum(bytes);
    }

    static EntryBlock parseWithNewChecksum(byte[] bytes) {
        ByteBuffer.wrap(bytes)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putInt(EntryBlock.CRC_OFFSET, EntryBlock.checksum(bytes, 0, bytes.length, UID));
        return EntryBlock.parse(bytes, 0, bytes.length, UID);
    }
}
