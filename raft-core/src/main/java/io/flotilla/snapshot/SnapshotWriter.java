package io.flotilla.snapshot;

import io.flotilla.model.Compression;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.zip.CRC32C;

/**
 * Writes a snapshot in one pass: the header, the state machine's stream, then the files that it added.
 *
 * <pre>
 * u8[8] "FLOTSNAP"   i32 version (1)
 * block of the header
 * blocks of the state           a block: i32 length, i32 CRC32C of it, bytes; at most 1 MiB
 * end                           an end: i32 0
 * for each file that was added: block { i64 fileId, metadata }, blocks of its content, end
 * end
 * i64 length of all before it   i32 CRC32C of all before it
 * </pre>
 *
 * <p>All numbers are little endian. Not thread safe.
 */
public final class SnapshotWriter extends OutputStream {
    static final byte[] MAGIC = {'F', 'L', 'O', 'T', 'S', 'N', 'A', 'P'};
    static final int VERSION = 1;
    /** In this version, a negated length marks a compressed block; see {@link SnapshotCompression}. */
    static final int COMPRESSED_VERSION = 2;

    static final int MAX_BLOCK_BYTES = 1 << 20;
    private static final int INITIAL_BLOCK_BYTES = 4096;

    private final OutputStream out;
    private final boolean compresses;
    private final CRC32C whole = new CRC32C();

    private final SnapshotMeter meter;
    /** Grows on demand: a full block for each of many small snapshots would cause frequent garbage collections. */
    private byte[] block = new byte[INITIAL_BLOCK_BYTES];

    private int filled;
    private long length;
    private boolean stateEnded;

    /** Writes the header at once. The caller closes {@code out}. */
    public SnapshotWriter(OutputStream out, SnapshotHeader header) throws IOException {
        this(out, header, new SnapshotMeter());
    }

    /** Writes all that precedes the state of a snapshot whose blocks are not compressed. */
    static void writeUncompressedHead(OutputStream out, SnapshotHeader header) throws IOException {
        var unused = new SnapshotWriter(out, header, new SnapshotMeter(), false);
    }

    SnapshotWriter(OutputStream out, SnapshotHeader header, SnapshotMeter meter) throws IOException {
        this(out, header, meter, header.membership().membership().features().compression() == Compression.LZ4);
    }

    private SnapshotWriter(OutputStream out, SnapshotHeader header, SnapshotMeter meter, boolean compresses)
            throws IOException {
        this.meter = meter;
        this.out = out;
        this.compresses = compresses;
        put(MAGIC, MAGIC.length);
        putInt(compresses ? COMPRESSED_VERSION : VERSION);
        putBlock(header.encode());
    }

    /**
     * An alternative to {@link #finish} that copies the state and files of a verified {@code source}. Returns the
     * length in bytes.
     */
    public long finishAs(SnapshotReader source) throws IOException {
        if (source.isCompressed()) {
            // The copy belongs to a new group, whose members may not support compression.
            while (source.hasMoreBlocks()) {
                byte[] plain = source.readBlock();
                if (plain == null) {
                    putInt(0);
                } else {
                    putBlock(plain);
                }
            }
            return putFooter();
        }
        block = new byte[MAX_BLOCK_BYTES];
        long copied = 0;
        for (int read = source.readBody(0, block); read > 0; ) {
            put(block, read);
            copied += read;
            read = source.readBody(copied, block);
        }
        return putFooter();
    }

    @Override
    public void write(int value) throws IOException {
        if (filled == block.length) {
            growOrFlush();
        }
        block[filled++] = (byte) value;
        meter.add(1);
    }

    @Override
    public void write(byte[] bytes, int offset, int count) throws IOException {
        int from = offset;
        int left = count;
        while (left > 0) {
            if (filled == block.length) {
                growOrFlush();
            }
            int part = Math.min(left, block.length - filled);
            System.arraycopy(bytes, from, block, filled, part);
            filled += part;
            from += part;
            left -= part;
            meter.add(part);
        }
    }

    /** Ends the state, and copies a file that the state machine has added. */
    void addFile(long fileId, byte[] metadata, InputStream content) throws IOException {
        endState();
        putBlock(ByteBuffer.allocate(Long.BYTES + metadata.length)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putLong(fileId)
                .put(metadata)
                .array());
        content.transferTo(this);
        endSection();
    }

    private void endState() throws IOException {
        if (!stateEnded) {
            stateEnded = true;
            endSection();
        }
    }

    /** Ends the snapshot with its footer. Returns the length in bytes. */
    public long finish() throws IOException {
        endState();
        putInt(0);
        return putFooter();
    }

    private long putFooter() throws IOException {
        byte[] footer = ByteBuffer.allocate(Long.BYTES + Integer.BYTES)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putLong(length)
                .putInt((int) whole.getValue())
                .array();
        out.write(footer);
        return length + footer.length;
    }

    /** The 32-bit checksum in the footer, which identifies the file. Valid once it is finished. */
    public long checksum() {
        return whole.getValue();
    }

    private void endSection() throws IOException {
        flushBlock();
        putInt(0);
    }

    private void growOrFlush() throws IOException {
        if (block.length < MAX_BLOCK_BYTES) {
            block = Arrays.copyOf(block, Math.min(MAX_BLOCK_BYTES, 4 * block.length));
        } else {
            flushBlock();
        }
    }

    private void flushBlock() throws IOException {
        if (filled > 0) {
            byte[] stored = compresses ? SnapshotCompression.compress(block, filled) : null;
            if (stored != null && stored.length < filled - filled / 8) {
                putBlock(stored, stored.length, true);
            } else {
                putBlock(block, filled, false);
            }
            filled = 0;
        }
    }

    private void putBlock(byte[] bytes) throws IOException {
        putBlock(bytes, bytes.length, false);
    }

    private void putBlock(byte[] bytes, int count, boolean compressed) throws IOException {
        CRC32C crc = new CRC32C();
        crc.update(bytes, 0, count);
        putInt(compressed ? -count : count);
        putInt((int) crc.getValue());
        put(bytes, count);
    }

    private void putInt(int value) throws IOException {
        put(
                ByteBuffer.allocate(Integer.BYTES)
                        .order(ByteOrder.LITTLE_ENDIAN)
                        .putInt(value)
                        .array(),
                Integer.BYTES);
    }

    private void put(byte[] bytes, int count) throws IOException {
        whole.update(bytes, 0, count);
        out.write(bytes, 0, count);
        length += count;
    }
}
