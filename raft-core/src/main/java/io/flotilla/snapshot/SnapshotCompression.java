package io.flotilla.snapshot;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import net.jpountz.lz4.LZ4Exception;
import net.jpountz.lz4.LZ4Factory;

/** The content of a compressed snapshot block: the uncompressed length (i32), then one LZ4 block. */
final class SnapshotCompression {
    private static final LZ4Factory LZ4 = LZ4Factory.safeInstance();

    private SnapshotCompression() {}

    static byte[] compress(byte[] plain, int length) {
        byte[] stored = new byte[Integer.BYTES + LZ4.fastCompressor().maxCompressedLength(length)];
        ByteBuffer.wrap(stored).order(ByteOrder.LITTLE_ENDIAN).putInt(length);
        return Arrays.copyOf(
                stored, Integer.BYTES + LZ4.fastCompressor().compress(plain, 0, length, stored, Integer.BYTES));
    }

    static byte[] decompress(byte[] stored) throws CorruptSnapshotException {
        try {
            int length = ByteBuffer.wrap(stored).order(ByteOrder.LITTLE_ENDIAN).getInt(0);
            if (length < 1 || length > SnapshotWriter.MAX_BLOCK_BYTES) {
                throw new CorruptSnapshotException(
                        "uncompressed length must be 1 to " + SnapshotWriter.MAX_BLOCK_BYTES + ", found " + length);
            }
            byte[] plain = new byte[length];
            int found =
                    LZ4.safeDecompressor().decompress(stored, Integer.BYTES, stored.length - Integer.BYTES, plain, 0);
            if (found != length) {
                throw new CorruptSnapshotException("a block must decompress to " + length + " bytes, found " + found);
            }
            return plain;
        } catch (LZ4Exception | IndexOutOfBoundsException e) {
            throw new CorruptSnapshotException("a block cannot be decompressed: " + e.getMessage());
        }
    }
}
