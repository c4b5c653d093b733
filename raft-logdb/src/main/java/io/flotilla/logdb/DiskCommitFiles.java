package io.flotilla.logdb;

import io.flotilla.logdb.wal.WalFiles;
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
 * The commit files of a store's directory. Each is there whole or not at all: a write into it makes nothing longer and, but for file systems that never write in
 * place, needs no space, so a flush has to bring its own bytes to the disk and nothing else.
 */
final class DiskCommitFiles implements WalFiles {
    static final List<String> NAMES = List.of("commits0.log", "commits1.log");

    /** A file while it is being made: nothing in it counts. */
    static final String UNFINISHED = "commits.new";

    private static final int STEP_BYTES = 1 << 20;

    /** The disk has so many times the room that the files take, or they are not made: the little that is left is for the logs. */
    private static final int ROOM = 4;

    private final Path directory;

    /** Of new files; of those that are there once one was read. */
    private int fileBytes;

    private final @Nullable UninterruptibleFile[] open = new UninterruptibleFile[COUNT];

    /** @param fileBytes length of files that are made from now on */
    DiskCommitFiles(Path directory, int fileBytes) {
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
    public long make() throws IOException {
        close();
        long needed = (long) ROOM * COUNT * fileBytes;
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
            try (FileChannel names = FileChannel.open(directory, StandardOpenOption.READ)) {
                names.force(true);
            }
        } catch (IOException e) {
            deleteAll(); // a full disk has better use for what is there already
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
            throw SystemErrors.isNoRoom(e) ? new Full(e) : e;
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
        Set<StandardOpenOption> anew = Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
        try (FileChannel made = FileChannel.open(unfinished, anew, StoreDirectory.ownerOnly("rw-------"))) {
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
            // every byte that counts was flushed when it was written: nothing is lost
        }
    }
}
