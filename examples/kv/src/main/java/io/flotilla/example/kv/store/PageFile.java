package io.flotilla.example.kv.store;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.zip.CRC32C;

/** The pages of whole groups, in a temporary file that does not outlive the process. Used by one thread at a time. */
final class PageFile implements AutoCloseable {
    /** The free space that the file leaves to the Raft log and the state. */
    private static final long RESERVED_BYTES = 256L << 20;

    private final Path directory;
    private final FileChannel file;

    /** The pages, by their group and the key after which each begins. */
    private final NavigableMap<byte[], Location> pages = new TreeMap<>(Arrays::compareUnsigned);

    private record Location(long offset, int length, long checksum) {}

    PageFile(Path directory) throws IOException {
        this.directory = directory;
        // On Linux and macOS, this option unlinks the file at once.
        file = FileChannel.open(
                Files.createTempFile(directory, "backup", ".tmp"),
                StandardOpenOption.READ,
                StandardOpenOption.WRITE,
                StandardOpenOption.DELETE_ON_CLOSE);
    }

    /** Appends the page that follows the key {@code after}, which is empty for the first page. */
    void append(long group, byte[] after, KvPage page) throws IOException {
        long freeBytes = directory.toFile().getUsableSpace();
        if (freeBytes < RESERVED_BYTES) {
            throw new IOException(
                    directory + " has " + freeBytes + " bytes free, and " + RESERVED_BYTES + " must stay free");
        }
        byte[] bytes = page.encode();
        long offset = file.size();
        Channels.newOutputStream(file.position(offset)).write(bytes);
        pages.put(pageKey(group, after), new Location(offset, bytes.length, checksum(bytes)));
    }

    /** Returns the items that follow a key, up to the end of their page. The whole group must have been appended. */
    KvPage read(long group, byte[] after) throws IOException {
        Location at = requireNonNull(pages.floorEntry(pageKey(group, after))).getValue();
        byte[] bytes = new byte[at.length];
        int length = Channels.newInputStream(file.position(at.offset)).readNBytes(bytes, 0, bytes.length);
        if (length != at.length || checksum(bytes) != at.checksum) {
            throw new IOException("the page at offset " + at.offset + " has " + length + " bytes with checksum "
                    + checksum(bytes) + ", expected " + at.length + " with " + at.checksum);
        }
        KvPage page = KvPage.decode(bytes);
        return new KvPage(
                page.items().stream()
                        .filter(item -> Arrays.compareUnsigned(item.key(), after) > 0)
                        .toList(),
                page.more());
    }

    @Override
    public void close() throws IOException {
        file.close();
    }

    private static byte[] pageKey(long group, byte[] after) {
        return ByteBuffer.allocate(Long.BYTES + after.length)
                .putLong(group)
                .put(after)
                .array();
    }

    private static long checksum(byte[] bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes);
        return crc.getValue();
    }
}
