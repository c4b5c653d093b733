package io.flotilla.example.kv.store;

import static java.util.Objects.requireNonNull;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.zip.CRC32;
import java.util.zip.CheckedInputStream;
import java.util.zip.CheckedOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * A backup of all groups. Big-endian: the magic "FKVB", u16 version, the cluster's name as in
 * {@link DataOutputStream#writeUTF}, i32 number of groups; then each group in {@link SnapshotFormat}; then the CRC-32
 * of all bytes before it, as i32. Version 2 has the same layout, and means that the cluster uses key tags. Read
 * sequentially by one thread.
 */
public final class BackupFile implements AutoCloseable {
    private static final int MAGIC = 0x464B5642;
    private static final int VERSION = 1;
    private static final int VERSION_WITH_TAGS = 2;
    private static final int BUFFER_BYTES = 64 << 10;

    private final CRC32 crc = new CRC32();
    private final InputStream file;
    private final DataInputStream in;
    private final String deployment;
    private final int groups;
    private final boolean keyTags;

    /** A summary of a backup. {@code highestIndex} bounds its revisions; {@code checksum} is hexadecimal. */
    public record Summary(
            String deployment, int groups, long keys, long highestIndex, String checksum, boolean keyTags) {}

    /** Receives keys with their values. */
    public interface ItemSink {
        void add(KvPage.Item item) throws IOException;
    }

    /** Reads the header from a stream, which {@link #close} closes. */
    public BackupFile(InputStream source) throws IOException, KvStoreException {
        file = new BufferedInputStream(source, BUFFER_BYTES);
        in = new DataInputStream(new CheckedInputStream(file, crc));
        try {
            if (in.readInt() != MAGIC) {
                throw new KvStoreException("it is not a flotilla-kv backup");
            }
            int version = in.readUnsignedShort();
            keyTags = version == VERSION_WITH_TAGS;
            if (version != VERSION && !keyTags) {
                throw new KvStoreException("it has format " + version + ", but this release reads formats 1 and 2");
            }
            deployment = in.readUTF();
            groups = in.readInt();
        } catch (EOFException e) {
            throw new KvStoreException("it is truncated within its header", e);
        }
    }

    /** Copies the next group as a snapshot that ends at {@code appliedIndex}. Keys keep their revisions. */
    public void copyGroup(OutputStream out, long appliedIndex) throws IOException, KvStoreException {
        SnapshotFormat.Reader reader = new SnapshotFormat.Reader(in);
        SnapshotFormat.Writer writer =
                new SnapshotFormat.Writer(new BufferedOutputStream(out, BUFFER_BYTES), appliedIndex);
        for (SnapshotFormat.Item item = reader.next(); item != null; item = reader.next()) {
            writer.write(item.key(), item.value());
        }
        writer.end();
    }

    /** Adds the keys of all groups to {@code target}. */
    public void copyAll(ItemSink target) throws IOException, KvStoreException {
        for (int group = 0; group < groups; group++) {
            SnapshotFormat.Reader reader = new SnapshotFormat.Reader(in);
            for (SnapshotFormat.Item item = reader.next(); item != null; item = reader.next()) {
                target.add(new KvPage.Item(item.key(), item.value()));
            }
        }
    }

    /** Reads all groups and verifies every checksum. */
    public Summary verify() throws IOException, KvStoreException {
        long keys = 0;
        long highestIndex = 0;
        for (int group = 0; group < groups; group++) {
            SnapshotFormat.Reader reader = new SnapshotFormat.Reader(in);
            highestIndex = Math.max(highestIndex, reader.appliedIndex());
            while (reader.next() != null) {
                keys++;
            }
        }
        return new Summary(deployment, groups, keys, highestIndex, checksum(), keyTags);
    }

    /** Verifies and returns the checksum that follows the last group. */
    public String checksum() throws IOException, KvStoreException {
        byte[] computed = bytesOf(crc);
        if (!Arrays.equals(computed, file.readNBytes(computed.length + 1))) {
            throw new KvStoreException("its checksum does not match: it is truncated or damaged");
        }
        return HexFormat.of().formatHex(computed);
    }

    @Override
    public void close() throws IOException {
        file.close();
    }

    private static byte[] bytesOf(CRC32 crc) {
        return ByteBuffer.allocate(Integer.BYTES).putInt((int) crc.getValue()).array();
    }

    /**
     * Writes a backup: for each group in order {@link #beginGroup}, its pages and {@link #endGroup}; then {@link #end}.
     */
    public static final class Writer {
        private final CRC32 crc = new CRC32();
        private final DataOutputStream out;
        private SnapshotFormat.@Nullable Writer group;

        /** The caller keeps ownership of the stream. */
        public Writer(OutputStream file, String deployment, int groups, boolean keyTags) throws IOException {
            out = new DataOutputStream(new BufferedOutputStream(new CheckedOutputStream(file, crc), BUFFER_BYTES));
            out.writeInt(MAGIC);
            out.writeShort(keyTags ? VERSION_WITH_TAGS : VERSION);
            out.writeUTF(deployment);
            out.writeInt(groups);
        }

        public void beginGroup(long appliedIndex) throws IOException {
            group = new SnapshotFormat.Writer(out, appliedIndex);
        }

        public void write(KvPage page) throws IOException {
            for (KvPage.Item item : page.items()) {
                requireNonNull(group).write(item.key(), item.value());
            }
        }

        public void endGroup() throws IOException {
            requireNonNull(group).end();
        }

        /** Appends the checksum, and returns it in hexadecimal. */
        public String end() throws IOException {
            out.flush();
            byte[] checksum = bytesOf(crc);
            out.write(checksum);
            out.flush();
            return HexFormat.of().formatHex(checksum);
        }
    }
}
