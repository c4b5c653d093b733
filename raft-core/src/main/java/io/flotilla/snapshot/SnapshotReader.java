package io.flotilla.snapshot;

import io.flotilla.spi.SnapshotStorage.StoredFile;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.directory.PrivateFiles;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Reads the format of {@link SnapshotWriter}. Call {@link #verify}, which reads the whole file, before passing any of
 * it to a state machine. Not thread safe.
 */
public final class SnapshotReader {
    static final int FOOTER_LENGTH = Long.BYTES + Integer.BYTES;

    private final StoredFile file;
    private final SnapshotHeader header;
    private final long stateStart;
    private final boolean compressed;
    private long position;
    private long checksum;

    /**
     * Reads the header. The caller closes {@code file}.
     *
     * @throws CorruptSnapshotException if the file is not a snapshot
     */
    public SnapshotReader(StoredFile file) throws IOException {
        this.file = file;
        compressed = isCompressed(readBytes(SnapshotWriter.MAGIC.length + Integer.BYTES));
        header = SnapshotHeader.decode(requireBlock("header"));
        stateStart = position;
    }

    /**
     * Checks the magic number and the version at the start of {@code bytes}. Returns whether blocks may be compressed.
     */
    static boolean isCompressed(byte[] bytes) throws CorruptSnapshotException {
        int length = SnapshotWriter.MAGIC.length;
        if (!Arrays.equals(bytes, 0, length, SnapshotWriter.MAGIC, 0, length)) {
            throw new CorruptSnapshotException("the file is not a snapshot: wrong magic number");
        }
        int version = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN).getInt(length);
        if (version != SnapshotWriter.VERSION && version != SnapshotWriter.COMPRESSED_VERSION) {
            throw new CorruptSnapshotException(
                    "version must be 1 or 2, found " + version + "; a newer release wrote it");
        }
        return version == SnapshotWriter.COMPRESSED_VERSION;
    }

    public SnapshotHeader header() {
        return header;
    }

    /**
     * Verifies the length and checksum of the whole file.
     *
     * @throws CorruptSnapshotException if either differs
     */
    public void verify() throws IOException {
        CRC32C crc = new CRC32C();
        byte[] buffer = new byte[(int) Math.min(SnapshotWriter.MAX_BLOCK_BYTES, file.length())];
        long body = file.length() - FOOTER_LENGTH;
        for (long at = 0; at < body; ) {
            int read = file.read(at, buffer, 0, (int) Math.min(buffer.length, body - at));
            if (read <= 0) {
                throw truncatedAt(at);
            }
            crc.update(buffer, 0, read);
            at += read;
        }
        position = Math.max(body, 0);
        ByteBuffer footer = ByteBuffer.wrap(readBytes(FOOTER_LENGTH)).order(ByteOrder.LITTLE_ENDIAN);
        long length = footer.getLong();
        int sum = footer.getInt();
        if (length != body || sum != (int) crc.getValue()) {
            throw new CorruptSnapshotException(
                    "the snapshot declares " + length + " bytes with checksum " + Integer.toHexString(sum) + ", found "
                            + body + " with " + Integer.toHexString((int) crc.getValue()));
        }
        position = stateStart;
        while (compressed && hasMoreBlocks()) {
            readBlock(); // fails if the block cannot be decompressed
        }
        position = stateStart;
        checksum = crc.getValue();
    }

    /** As {@link #verify()}, for a file whose checksum is known. */
    public void verify(long expectedChecksum) throws IOException {
        verify();
        if (checksum != expectedChecksum) {
            throw new CorruptSnapshotException("the file must have checksum " + Long.toHexString(expectedChecksum)
                    + ", it has " + Long.toHexString(checksum));
        }
    }

    /** The checksum in the footer, which this does not verify. */
    public int declaredChecksum() throws IOException {
        long before = position;
        position = file.length() - Integer.BYTES;
        byte[] bytes = readBytes(Integer.BYTES);
        position = before;
        return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN).getInt();
    }

    /** As {@link SnapshotWriter#checksum}, once the file is verified. */
    public long checksum() {
        return checksum;
    }

    boolean isCompressed() {
        return compressed;
    }

    boolean hasMoreBlocks() throws IOException {
        return position < file.length() - FOOTER_LENGTH;
    }

    /** Reads raw bytes at {@code offset}, counted from the end of the header. Returns -1 at the footer. */
    int readBody(long offset, byte[] target) throws IOException {
        long left = file.length() - FOOTER_LENGTH - stateStart - offset;
        if (left <= 0) {
            return -1;
        }
        int read = file.read(stateStart + offset, target, 0, (int) Math.min(left, target.length));
        if (read <= 0) {
            throw truncatedAt(stateStart + offset);
        }
        return read;
    }

    /** A stream of exactly the bytes that the state machine wrote. */
    public InputStream state() {
        position = stateStart;
        return new Section();
    }

    /**
     * Extracts the files that the state machine added into {@code directory}, named by their ids. The directory is
     * created if there are any.
     *
     * @return the files to pass to the state machine
     */
    public List<SnapshotFile> files(Path directory) throws IOException {
        position = stateStart;
        skipSection();
        List<SnapshotFile> files = new ArrayList<>();
        for (byte[] head = readBlock(); head != null; head = readBlock()) {
            if (head.length < Long.BYTES) {
                throw new CorruptSnapshotException("an added file has no id");
            }
            long id = ByteBuffer.wrap(head).order(ByteOrder.LITTLE_ENDIAN).getLong();
            PrivateFiles.createDirectories(directory);
            Path target = directory.resolve("file-" + Long.toUnsignedString(id));
            try (OutputStream out = Files.newOutputStream(target)) {
                new Section().transferTo(out);
            }
            files.add(new SnapshotFile(id, target, Arrays.copyOfRange(head, Long.BYTES, head.length)));
        }
        return files;
    }

    private void skipSection() throws IOException {
        for (int length = readInt(); length != 0; length = readInt()) {
            position += Integer.BYTES + checkedLength(length, compressed);
        }
    }

    private byte[] requireBlock(String what) throws IOException {
        byte[] block = readBlock();
        if (block == null) {
            throw new CorruptSnapshotException("the snapshot has no " + what);
        }
        return block;
    }

    /** The next block; null at the end of its section. */
    byte @Nullable [] readBlock() throws IOException {
        long start = position;
        int lengthField = readInt();
        if (lengthField == 0) {
            return null;
        }
        int length = checkedLength(lengthField, compressed);
        int sum = readInt();
        byte[] block = readBytes(length);
        CRC32C crc = new CRC32C();
        crc.update(block, 0, length);
        if (sum != (int) crc.getValue()) {
            throw new CorruptSnapshotException("the block at byte " + start + " has checksum "
                    + Integer.toHexString((int) crc.getValue()) + ", expected " + Integer.toHexString(sum));
        }
        return lengthField < 0 ? SnapshotCompression.decompress(block) : block;
    }

    static int checkedLength(int lengthField, boolean compressed) throws CorruptSnapshotException {
        int length = compressed && lengthField < 0 ? -lengthField : lengthField;
        if (length < 0 || length > SnapshotWriter.MAX_BLOCK_BYTES) {
            throw new CorruptSnapshotException(
                    "a block has at most " + SnapshotWriter.MAX_BLOCK_BYTES + " bytes, found " + length);
        }
        return length;
    }

    private int readInt() throws IOException {
        return ByteBuffer.wrap(readBytes(Integer.BYTES))
                .order(ByteOrder.LITTLE_ENDIAN)
                .getInt();
    }

    private byte[] readBytes(int length) throws IOException {
        if (length > file.length() - position) {
            throw truncatedAt(file.length());
        }
        byte[] bytes = new byte[length];
        int filled = 0;
        while (filled < length) {
            int read = file.read(position + filled, bytes, filled, length - filled);
            if (read <= 0) {
                throw truncatedAt(position + filled);
            }
            filled += read;
        }
        position += length;
        return bytes;
    }

    private static CorruptSnapshotException truncatedAt(long at) {
        return new CorruptSnapshotException("the snapshot is truncated at byte " + at);
    }

    /** The blocks of one section as a stream. */
    private final class Section extends InputStream {
        private byte[] block = {};
        private int next;
        private boolean ended;

        @Override
        public int read() throws IOException {
            return fill() ? block[next++] & 0xFF : -1;
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            if (length == 0) {
                return 0;
            }
            if (!fill()) {
                return -1;
            }
            int part = Math.min(length, block.length - next);
            System.arraycopy(block, next, target, offset, part);
            next += part;
            return part;
        }

        private boolean fill() throws IOException {
            while (!ended && next == block.length) {
                byte[] following = readBlock();
                ended = following == null;
                block = following == null ? new byte[0] : following;
                next = 0;
            }
            return !ended;
        }
    }
}
