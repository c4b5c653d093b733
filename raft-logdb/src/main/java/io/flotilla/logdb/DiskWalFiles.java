package io.flotilla.logdb;

import io.flotilla.logdb.internal.StoreDisk;
import io.flotilla.logdb.internal.SystemErrors;
import io.flotilla.logdb.wal.WalFiles;
import io.flotilla.statemachine.directory.DurableFiles;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.security.SecureRandom;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The WAL files in a store's directory. Each is created atomically at its full size. A write therefore never extends a
 * file and, except on copy-on-write file systems, needs no space, so an fsync has only the data to flush.
 */
final class DiskWalFiles implements WalFiles {
    static final List<String> NAMES = List.of("commits0.log", "commits1.log");

    /** The temporary name of a file that is being created. Its contents are ignored. */
    static final String UNFINISHED = "commits.new";

    private static final int STEP_BYTES = 1 << 20;

    /**
     * The files are created only if the free space is this multiple of their size. Scarce space is left for the logs.
     */
    private static final int FREE_SPACE_FACTOR = 4;

    private final Path directory;

    /** The size of each WAL file: the configured size, until an existing file is read and its size is adopted. */
    private int fileBytes;

    private final @Nullable UninterruptibleFile[] open = new UninterruptibleFile[COUNT];

    /** @param fileBytes the size of newly created files */
    DiskWalFiles(Path directory, int fileBytes) {
        this.directory = directory;
        this.fileBytes = fileBytes;
    }

    @Override
    public String name(int file) {
        return path(file).toString();
    }

    @Override
    public int fileBytes() {
        return fileBytes;
    }

    @Override
    public long create() throws IOException {
        close();
        long needed = (long) FREE_SPACE_FACTOR * COUNT * fileBytes;
        long free = Files.getFileStore(directory).getUsableSpace();
        if (free < needed) {
            throw new IOException(
                    directory + ": the write-ahead log needs " + needed + " bytes of free disk, found " + free);
        }
        try {
            for (int file = 0; file < COUNT; file++) {
                Path unfinished = directory.resolve(UNFINISHED);
                Files.deleteIfExists(unfinished);
                writeZeros(unfinished);
                Files.move(unfinished, path(file), StandardCopyOption.ATOMIC_MOVE);
            }
            DurableFiles.sync(directory);
        } catch (IOException e) {
            deleteAll(); // frees the space of the partial files
            throw e;
        }
        return new SecureRandom().nextLong() | 1;
    }

    @Override
    public ByteBuffer read(int file) throws IOException {
        UninterruptibleFile channel = channel(file);
        fileBytes = (int) Math.min(channel.size(), Integer.MAX_VALUE);
        ByteBuffer content = ByteBuffer.allocate(fileBytes);
        while (content.hasRemaining()) {
            if (channel.read(content, content.position()) < 0) {
                throw new EOFException(path(file) + " became shorter while it was read");
            }
        }
        return content.flip();
    }

    @Override
    public void write(int file, int position, ByteBuffer record) throws IOException {
        UninterruptibleFile channel = channel(file);
        long at = position;
        try {
            while (record.hasRemaining()) {
                at += channel.write(record, at);
            }
        } catch (IOException e) {
            throw SystemErrors.isOutOfSpace(e) ? new Full(e) : e;
        }
    }

    @Override
    public void flush(int file) throws IOException {
        channel(file).sync();
    }

    @Override
    public void close() {
        for (int file = 0; file < COUNT; file++) {
            UninterruptibleFile channel = open[file];
            open[file] = null;
            if (channel != null) {
                closeQuietly(channel);
            }
        }
    }

    private void deleteAll() throws IOException {
        Files.deleteIfExists(directory.resolve(UNFINISHED));
        for (int file = 0; file < COUNT; file++) {
            Files.deleteIfExists(path(file));
        }
    }

    private Path path(int file) {
        return directory.resolve(NAMES.get(file));
    }

    private UninterruptibleFile channel(int file) throws IOException {
        UninterruptibleFile channel = open[file];
        if (channel == null) {
            channel = new UninterruptibleFile(path(file));
            open[file] = channel;
        }
        return channel;
    }

    private void writeZeros(Path unfinished) throws IOException {
        Set<StandardOpenOption> options = Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
        try (FileChannel made = FileChannel.open(unfinished, options, StoreDisk.ownerOnly("rw-------"))) {
            ByteBuffer zeros = ByteBuffer.allocateDirect(Math.min(STEP_BYTES, fileBytes));
            for (long at = 0; at < fileBytes; ) {
                zeros.clear().limit((int) Math.min(zeros.capacity(), fileBytes - at));
                at += made.write(zeros, at);
            }
            made.force(true);
        }
    }

    private static void closeQuietly(UninterruptibleFile channel) {
        try {
            channel.close();
        } catch (IOException e) {
            // all acknowledged data was already synced
        }
    }
}
