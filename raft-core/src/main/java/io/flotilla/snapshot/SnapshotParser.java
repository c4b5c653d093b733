package io.flotilla.snapshot;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.Objects;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Reads the format of {@link SnapshotWriter} as it arrives, for a snapshot without added files. It passes on each block
 * of the state once its checksum is verified, and holds at most one block. Not thread safe.
 */
final class SnapshotParser {
    private static final int START_BYTES = SnapshotWriter.MAGIC.length + Integer.BYTES;
    private static final int FOOTER_BYTES = Long.BYTES + Integer.BYTES;

    /** The next item of the file. */
    private enum Expected {
        START,
        BLOCK_LENGTH,
        BLOCK,
        END_OF_FILES,
        FOOTER,
        NOTHING
    }

    private final OutputStream state;
    private final CRC32C whole = new CRC32C();
    private ByteBuffer item = ByteBuffer.allocate(START_BYTES).order(ByteOrder.LITTLE_ENDIAN);
    private Expected expected = Expected.START;
    private long position;
    private boolean mayCompress;
    private boolean compressed;
    private @Nullable SnapshotHeader header;

    SnapshotParser(OutputStream state) {
        this.state = state;
    }

    /** @throws CorruptSnapshotException if the bytes do not continue the snapshot */
    void add(byte[] bytes) throws IOException {
        for (int done = 0; done < bytes.length; ) {
            if (expected == Expected.NOTHING) {
                throw new CorruptSnapshotException("the snapshot has data after its footer, at byte " + position);
            }
            int count = Math.min(bytes.length - done, item.remaining());
            item.put(bytes, done, count);
            done += count;
            if (!item.hasRemaining()) {
                onItem();
            }
        }
    }

    private void onItem() throws IOException {
        if (expected != Expected.FOOTER) {
            whole.update(item.array(), 0, item.limit());
            position += item.limit();
        }
        switch (expected) {
            case START -> {
                mayCompress = SnapshotReader.isCompressed(item.array());
                expect(Expected.BLOCK_LENGTH, Integer.BYTES);
            }
            case BLOCK_LENGTH -> onBlockLength(item.getInt(0));
            case BLOCK -> onBlock();
            case END_OF_FILES -> {
                require(item.getInt(0) == 0, "the snapshot of a directory cannot have added files");
                expect(Expected.FOOTER, FOOTER_BYTES);
            }
            case FOOTER -> {
                require(
                        item.getLong(0) == position && item.getInt(Long.BYTES) == (int) whole.getValue(),
                        "the snapshot's length or checksum differs from its footer");
                expect(Expected.NOTHING, 0);
            }
            case NOTHING -> throw new IllegalStateException("no item is expected");
        }
    }

    private void onBlockLength(int field) throws CorruptSnapshotException {
        if (field == 0) {
            require(header != null, "the snapshot has no header");
            expect(Expected.END_OF_FILES, Integer.BYTES);
        } else {
            compressed = field < 0;
            expect(Expected.BLOCK, Integer.BYTES + SnapshotReader.checkedLength(field, mayCompress));
        }
    }

    private void onBlock() throws IOException {
        byte[] bytes = item.array();
        int from = Integer.BYTES;
        int length = item.limit() - from;
        CRC32C crc = new CRC32C();
        crc.update(bytes, from, length);
        require(item.getInt(0) == (int) crc.getValue(), "a block has a wrong checksum");
        if (header == null) {
            header = SnapshotHeader.decode(Arrays.copyOfRange(bytes, from, from + length));
        } else if (compressed) {
            state.write(SnapshotCompression.decompress(Arrays.copyOfRange(bytes, from, from + length)));
        } else {
            state.write(bytes, from, length);
        }
        expect(Expected.BLOCK_LENGTH, Integer.BYTES);
    }

    private void expect(Expected next, int bytes) {
        expected = next;
        if (item.capacity() < bytes) {
            item = ByteBuffer.allocate(bytes).order(ByteOrder.LITTLE_ENDIAN);
        }
        item.clear().limit(bytes);
    }

    private void require(boolean holds, String problem) throws CorruptSnapshotException {
        if (!holds) {
            throw new CorruptSnapshotException(problem + ", before byte " + position);
        }
    }

    /** Returns the header, if the snapshot was complete and has that checksum. */
    SnapshotHeader finish(long expectedChecksum) throws CorruptSnapshotException {
        require(expected == Expected.NOTHING, "the snapshot is truncated");
        require(whole.getValue() == expectedChecksum, "the snapshot is not the one that was announced");
        return Objects.requireNonNull(header);
    }
}
