package io.flotilla.rocksdb;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.zip.CRC32C;

/**
 * Finds damaged record headers in a manifest or a WAL file. RocksDB trusts the length and the type of a record before
 * it tests the checksum. It can take a wrong length for the end of the file, and silently drop all later records. If a
 * type turns into one of a recycled file, RocksDB loops forever.
 *
 * <pre>
 * block of 32 KiB: record, record, ..., padding
 * record:          masked CRC32C of type and payload (4), length (2), type (1), payload; little endian
 * </pre>
 *
 * A header is damaged if the checksum matches with another length or type. A write that a crash has torn matches none.
 */
final class RecordHeaders {
    private static final int BLOCK_BYTES = 32 << 10;
    private static final int LENGTH_OFFSET = 4;
    private static final int TYPE_OFFSET = 6;
    private static final int HEADER_BYTES = 7;
    /** The types from 1 are a whole record, and its first, middle and last fragment. */
    private static final int LAST_TYPE = 4;
    /** A recycled file has only these types, and any other file has none of them. */
    private static final Set<Integer> RECYCLED_TYPES = Set.of(5, 6, 7, 8, 11, 131);

    private static final int MASK_ROTATION = 15;
    private static final int MASK_DELTA = 0xa282ead8;

    private RecordHeaders() {}

    /** Returns the offset of the damaged header, or -1. Leaves other damage to RocksDB. */
    static long findDamaged(Path file) throws IOException {
        ByteBuffer block = ByteBuffer.allocate(BLOCK_BYTES).order(ByteOrder.LITTLE_ENDIAN);
        try (var in = Files.newInputStream(file)) {
            for (long offset = 0; block.limit() == BLOCK_BYTES; offset += BLOCK_BYTES) {
                block.limit(in.readNBytes(block.array(), 0, BLOCK_BYTES));
                for (int start = 0; start + HEADER_BYTES <= block.limit(); ) {
                    int end = start + HEADER_BYTES + block.getChar(start + LENGTH_OFFSET);
                    int type = Byte.toUnsignedInt(block.get(start + TYPE_OFFSET));
                    if (end > block.limit() || type < 1 || type > LAST_TYPE) {
                        boolean mixed = offset + start > 0 && RECYCLED_TYPES.contains(type);
                        return mixed || matchesAnotherHeader(block, start) ? offset + start : -1;
                    }
                    start = end;
                }
            }
        }
        return -1;
    }

    private static boolean matchesAnotherHeader(ByteBuffer block, int start) {
        int expected = Integer.rotateLeft(block.getInt(start) - MASK_DELTA, MASK_ROTATION);
        for (int type = 1; type <= LAST_TYPE; type++) {
            CRC32C checksum = new CRC32C();
            checksum.update(type);
            for (int i = start + HEADER_BYTES; i < block.limit() && (int) checksum.getValue() != expected; i++) {
                checksum.update(block.get(i));
            }
            if ((int) checksum.getValue() == expected) {
                return true;
            }
        }
        return false;
    }
}
