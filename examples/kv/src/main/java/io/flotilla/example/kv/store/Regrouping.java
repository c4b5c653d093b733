package io.flotilla.example.kv.store;

import static java.util.Objects.requireNonNullElse;

import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;
import java.util.zip.CRC32C;

/**
 * Sorts the keys of a backup into new groups, in one pass and in bounded memory. Pages of keys are written to a
 * temporary file, each with the offset of its group's previous page and a checksum. Not thread safe.
 */
public final class Regrouping implements BackupFile.ItemSink, AutoCloseable {
    private static final int BUFFER_BYTES = 16 << 20;
    private static final int ITEM_OVERHEAD_BYTES = 100;
    private static final long NO_PAGE = -1;

    private final FileChannel spool;
    private final ToLongFunction<byte[]> groupOf;
    private final Map<Long, List<KvPage.Item>> buffered = new HashMap<>();
    private final Map<Long, Long> lastPageOffsets = new HashMap<>();
    private long bufferedBytes;

    /** @param file is created, and deleted on close */
    public Regrouping(Path file, ToLongFunction<byte[]> groupOf) throws IOException {
        this.spool = FileChannel.open(
                file,
                StandardOpenOption.CREATE_NEW,
                StandardOpenOption.READ,
                StandardOpenOption.WRITE,
                StandardOpenOption.DELETE_ON_CLOSE);
        this.groupOf = groupOf;
    }

    @Override
    public void add(KvPage.Item item) throws IOException {
        buffered.computeIfAbsent(groupOf.applyAsLong(item.key()), group -> new ArrayList<>())
                .add(item);
        bufferedBytes += item.bytes() + ITEM_OVERHEAD_BYTES;
        if (bufferedBytes > BUFFER_BYTES) {
            flush();
        }
    }

    private void flush() throws IOException {
        for (Map.Entry<Long, List<KvPage.Item>> group : buffered.entrySet()) {
            byte[] page = new KvPage(group.getValue(), false).encode();
            DataOutputStream out = new DataOutputStream(new BufferedOutputStream(Channels.newOutputStream(spool)));
            out.writeLong(requireNonNullElse(lastPageOffsets.put(group.getKey(), spool.position()), NO_PAGE));
            out.writeInt(page.length);
            out.write(page);
            out.writeInt(checksum(page));
            out.flush();
        }
        buffered.clear();
        bufferedBytes = 0;
    }

    /** Writes a new group as a snapshot that ends at {@code appliedIndex}. Call after all keys were added. */
    public void copyGroup(long group, OutputStream out, long appliedIndex) throws IOException {
        flush();
        SnapshotFormat.Writer writer = new SnapshotFormat.Writer(new BufferedOutputStream(out), appliedIndex);
        for (long offset = lastPageOffsets.getOrDefault(group, NO_PAGE); offset != NO_PAGE; ) {
            DataInputStream in = new DataInputStream(Channels.newInputStream(spool.position(offset)));
            offset = in.readLong();
            byte[] page = in.readNBytes(in.readInt());
            if (in.readInt() != checksum(page)) {
                throw new IOException("a temporary file of the restore is damaged; check the disk");
            }
            for (KvPage.Item item : KvPage.decode(page).items()) {
                writer.write(item.key(), item.value());
            }
        }
        writer.end();
    }

    private static int checksum(byte[] page) {
        CRC32C crc = new CRC32C();
        crc.update(page);
        return (int) crc.getValue();
    }

    @Override
    public void close() throws IOException {
        spool.close();
    }
}
