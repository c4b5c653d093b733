package io.flotilla.model;

import static io.flotilla.model.EntryBlock.HEADER_LENGTH;

import io.flotilla.model.internal.PackedBlocks;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.function.Consumer;
import net.jpountz.lz4.LZ4Exception;
import net.jpountz.lz4.LZ4Factory;

/** Compresses and decompresses entry blocks. The header is followed by the entry kind (u8) and one LZ4 block.
 * That holds all the bytes after the header of the plain or packed block. */
final class Lz4Blocks {
    static final byte CODEC = 1;
    static final int DATA_OFFSET = HEADER_LENGTH + 1;
    /** The uncompressed block must fit in a frame, because a slice of it may be sent uncompressed. */
    static final int MAX_ENTRIES_BYTES = (1 << 20) - 2048;

    private static final int MIN_ENTRIES_BYTES = 256;
    private static final int SAMPLE_BYTES = 8192;
    private static final LZ4Factory LZ4 = LZ4Factory.safeInstance();

    private Lz4Blocks() {}

    static EntryBlock compress(EntryBlock block, long groupUid) {
        return compress(block, groupUid, bytes -> {});
    }

    /** @param beforeChecksum lets a test damage the compressed bytes */
    static EntryBlock compress(EntryBlock block, long groupUid, Consumer<byte[]> beforeChecksum) {
        int size = block.length() - HEADER_LENGTH;
        if (size < MIN_ENTRIES_BYTES || size > MAX_ENTRIES_BYTES || hasIncompressibleSample(block, size)) {
            return block;
        }
        byte[] bytes = new byte[DATA_OFFSET + LZ4.fastCompressor().maxCompressedLength(size)];
        int stored =
                LZ4.fastCompressor().compress(block.bytes(), block.offset() + HEADER_LENGTH, size, bytes, DATA_OFFSET);
        if (stored > size - size / 8) {
            return block;
        }
        bytes[HEADER_LENGTH] = block.kind();
        beforeChecksum.accept(bytes);
        EntryBlock compressed =
                withHeader(block, Arrays.copyOf(bytes, DATA_OFFSET + stored), block.codec() | CODEC, groupUid);
        return decompressesTo(compressed, block, bytes) ? compressed : block;
    }

    /**
     * Tests the middle of a large block, so that little time is spent on data that is encrypted or already compressed.
     */
    private static boolean hasIncompressibleSample(EntryBlock block, int size) {
        if (size < 4 * SAMPLE_BYTES) {
            return false;
        }
        byte[] sample = LZ4.fastCompressor().compress(block.bytes(), block.offset() + size / 2, SAMPLE_BYTES);
        return sample.length > SAMPLE_BYTES - SAMPLE_BYTES / 32;
    }

    /**
     * Followers verify only the checksum, so damage from before it was computed would commit and stop every replica.
     */
    private static boolean decompressesTo(EntryBlock compressed, EntryBlock plain, byte[] scratch) {
        try {
            int size = LZ4.safeDecompressor()
                    .decompress(compressed.bytes(), DATA_OFFSET, compressed.length() - DATA_OFFSET, scratch, 0);
            return compressed.kind() == plain.kind()
                    && lengthWithoutLz4(compressed) == plain.length()
                    && Arrays.equals(
                            scratch,
                            0,
                            size,
                            plain.bytes(),
                            plain.offset() + HEADER_LENGTH,
                            plain.offset() + plain.length());
        } catch (LZ4Exception | IndexOutOfBoundsException e) {
            return false;
        }
    }

    private static int lengthWithoutLz4(EntryBlock block) {
        return block.codec() == CODEC
                ? block.uncompressedLength()
                : (int) PackedBlocks.length(block.uncompressedLength() - HEADER_LENGTH, block.entryCount());
    }

    static EntryBlock decompress(EntryBlock block) {
        byte[] bytes = new byte[lengthWithoutLz4(block)];
        try {
            int size = LZ4.safeDecompressor()
                    .decompress(
                            block.bytes(),
                            block.offset() + DATA_OFFSET,
                            block.length() - DATA_OFFSET,
                            bytes,
                            HEADER_LENGTH);
            if (HEADER_LENGTH + size != bytes.length) {
                throw new CorruptBlockException(
                        block + " must decompress to " + bytes.length + " bytes, found " + (HEADER_LENGTH + size));
            }
        } catch (LZ4Exception | IndexOutOfBoundsException e) {
            throw new CorruptBlockException(block + " cannot be decompressed: " + e.getMessage());
        }
        EntryBlock plain = withHeader(block, bytes, block.codec() & ~CODEC, 0);
        BlockCheck.validateStructure(bytes, 0, bytes.length);
        if (plain.kind() != block.kind()) {
            throw new CorruptBlockException(block + " must have kind " + block.kind() + ", found " + plain.kind());
        }
        return plain;
    }

    private static EntryBlock withHeader(EntryBlock source, byte[] bytes, int codec, long groupUid) {
        System.arraycopy(source.bytes(), source.offset(), bytes, 0, HEADER_LENGTH);
        ByteBuffer header = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
        header.put(EntryBlock.CODEC_OFFSET, (byte) codec).putInt(EntryBlock.LENGTH_OFFSET, bytes.length);
        header.putInt(
                EntryBlock.CRC_OFFSET,
                (codec & CODEC) == 0 ? 0 : EntryBlock.checksum(bytes, 0, bytes.length, groupUid));
        return new EntryBlock(bytes, 0, bytes.length, source.entryCount(), source.firstIndex(), source.term());
    }
}
