package io.flotilla.snapshot;

import static io.flotilla.snapshot.SnapshotWriter.MAX_BLOCK_BYTES;

import io.flotilla.spi.SnapshotStorage.StoredFile;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.StoppedException;
import io.flotilla.statemachine.directory.DirectoryArchive;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.CRC32C;

/**
 * The snapshot file that {@link SnapshotWriter} would write for a checkpoint, without writing it. Its blocks are full
 * and uncompressed, so any position maps to a position in the checkpoint's files. Immutable.
 */
final class DirectorySnapshot {
    private static final int BLOCK_HEAD_BYTES = 2 * Integer.BYTES;
    private static final int FRAME_BYTES = BLOCK_HEAD_BYTES + MAX_BLOCK_BYTES;
    /** The ends of the state and of the added files. */
    private static final int ENDS_BYTES = 2 * Integer.BYTES;

    private final DirectoryArchive archive;
    /** All before the first block of the state. */
    private final byte[] head;

    private final int[] blockChecksums;
    private final long tailPosition;
    /** All after the last block of the state. */
    private final byte[] tail;

    private final long checksum;

    /** Reads the checkpoint once, for the checksums. Blocks. */
    DirectorySnapshot(SnapshotHeader header, DirectoryArchive archive, SnapshotMeter meter, StopSignal stop)
            throws IOException, StoppedException {
        this.archive = archive;
        ByteArrayOutputStream start = new ByteArrayOutputStream();
        SnapshotWriter.writeUncompressedHead(start, header);
        this.head = start.toByteArray();
        this.blockChecksums = new int[Math.toIntExact((archive.length() + MAX_BLOCK_BYTES - 1) / MAX_BLOCK_BYTES)];
        this.tailPosition = head.length + archive.length() + (long) BLOCK_HEAD_BYTES * blockChecksums.length;
        CRC32C whole = new CRC32C();
        whole.update(head);
        sumBlocks(whole, meter, stop);
        whole.update(new byte[ENDS_BYTES]);
        this.checksum = whole.getValue();
        this.tail = ByteBuffer.allocate(ENDS_BYTES + Long.BYTES + Integer.BYTES)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putLong(ENDS_BYTES, tailPosition + ENDS_BYTES)
                .putInt(ENDS_BYTES + Long.BYTES, (int) checksum)
                .array();
    }

    private void sumBlocks(CRC32C whole, SnapshotMeter meter, StopSignal stop) throws IOException, StoppedException {
        byte[] bytes = new byte[blockLength(0)];
        try (DirectoryArchive.Reader reader = archive.newReader()) {
            for (int block = 0; block < blockChecksums.length; block++) {
                stop.throwIfStopped();
                int length = blockLength(block);
                long position = (long) block * MAX_BLOCK_BYTES;
                meter.add(meter.inStorage(() -> {
                    reader.readFully(position, bytes, 0, length);
                    return length;
                }));
                CRC32C crc = new CRC32C();
                crc.update(bytes, 0, length);
                blockChecksums[block] = (int) crc.getValue();
                whole.update(blockHead(block));
                whole.update(bytes, 0, length);
            }
        }
    }

    private int blockLength(int block) {
        return (int) Math.min(MAX_BLOCK_BYTES, archive.length() - (long) block * MAX_BLOCK_BYTES);
    }

    private byte[] blockHead(int block) {
        return ByteBuffer.allocate(BLOCK_HEAD_BYTES)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putInt(blockLength(block))
                .putInt(blockChecksums[block])
                .array();
    }

    long length() {
        return tailPosition + tail.length;
    }

    long checksum() {
        return checksum;
    }

    /** Returns the snapshot as a file, for one thread at a time. {@code onClose} runs when that is first closed. */
    StoredFile open(Runnable onClose) {
        DirectoryArchive.Reader reader = archive.newReader();
        return new StoredFile() {
            private boolean closed;

            @Override
            public long length() {
                return DirectorySnapshot.this.length();
            }

            @Override
            public int read(long position, byte[] target, int offset, int length) throws IOException {
                return position >= length() ? -1 : readPart(reader, position, target, offset, length);
            }

            @Override
            public void close() throws IOException {
                try (reader) {
                    if (!closed) {
                        closed = true;
                        onClose.run();
                    }
                }
            }
        };
    }

    private int readPart(DirectoryArchive.Reader reader, long position, byte[] target, int offset, int length)
            throws IOException {
        if (position < head.length) {
            return copy(head, position, target, offset, length);
        }
        if (position >= tailPosition) {
            return copy(tail, position - tailPosition, target, offset, length);
        }
        int block = (int) ((position - head.length) / FRAME_BYTES);
        int within = (int) ((position - head.length) % FRAME_BYTES);
        if (within < BLOCK_HEAD_BYTES) {
            return copy(blockHead(block), within, target, offset, length);
        }
        int skipped = within - BLOCK_HEAD_BYTES;
        int count = Math.min(length, blockLength(block) - skipped);
        reader.readFully((long) block * MAX_BLOCK_BYTES + skipped, target, offset, count);
        return count;
    }

    private static int copy(byte[] source, long position, byte[] target, int offset, int length) {
        int count = Math.min(length, source.length - (int) position);
        System.arraycopy(source, (int) position, target, offset, count);
        return count;
    }
}
