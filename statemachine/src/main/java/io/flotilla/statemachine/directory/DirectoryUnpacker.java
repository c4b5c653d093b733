package io.flotilla.statemachine.directory;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Writes the stream of a {@link DirectoryArchive} into an empty directory, as it arrives. It trusts nothing in the
 * stream, creates only regular files and directories, and has at most 17 open files. Not thread safe.
 */
public final class DirectoryUnpacker extends OutputStream {
    /** The bytes between syncs. Syncing a large file at once would delay the syncs of the host's log. */
    static final int SYNC_BYTES = 4 << 20;

    /** The next item of the stream. */
    private enum Expected {
        MAGIC,
        TYPE,
        NAME_LENGTH,
        NAME,
        FILE_LENGTH,
        CONTENT,
        NOTHING
    }

    private final Path directory;
    private final ByteBuffer field =
            ByteBuffer.allocate(DirectoryArchive.MAX_NAME_BYTES).order(ByteOrder.LITTLE_ENDIAN);
    private Expected expected = Expected.MAGIC;
    private byte type;
    private Path entry;
    private @Nullable FileChannel file;
    private long remainingBytes;
    private long unsyncedBytes;
    private final SyncBatch unsynced;

    public DirectoryUnpacker(Path directory) {
        this(directory, () -> {});
    }

    /** @param onSynced is called after each file or directory is synced, on any thread */
    public DirectoryUnpacker(Path directory, Runnable onSynced) {
        this.unsynced = new SyncBatch(onSynced);
        this.directory = directory;
        this.entry = directory;
        field.limit(DirectoryArchive.MAGIC.length);
    }

    @Override
    public void write(int value) throws IOException {
        write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        for (int done = 0; done < length; ) {
            if (expected == Expected.NOTHING) {
                throw new IOException("the snapshot has data after the end of its directory");
            }
            done += file != null
                    ? writeContent(file, bytes, offset + done, length - done)
                    : fillField(bytes, offset + done, length - done);
        }
    }

    private int fillField(byte[] bytes, int offset, int length) throws IOException {
        int count = Math.min(length, field.remaining());
        field.put(bytes, offset, count);
        if (!field.hasRemaining()) {
            switch (expected) {
                case MAGIC -> onMagic();
                case TYPE -> onType(field.get(0));
                case NAME_LENGTH -> onNameLength(Short.toUnsignedInt(field.getShort(0)));
                case NAME -> onName(new String(field.array(), 0, field.limit(), UTF_8));
                case FILE_LENGTH -> onFileLength(field.getLong(0));
                case CONTENT, NOTHING -> throw new IllegalStateException("no field is expected");
            }
        }
        return count;
    }

    private void expect(Expected next, int bytes) {
        expected = next;
        field.clear().limit(bytes);
    }

    private void onMagic() throws IOException {
        DirectoryArchive.requireMagic(Arrays.copyOf(field.array(), field.limit()));
        expect(Expected.TYPE, Byte.BYTES);
    }

    private void onType(byte value) throws IOException {
        type = value;
        if (type == DirectoryArchive.END) {
            expect(Expected.NOTHING, 0);
        } else if (type == DirectoryArchive.DIRECTORY || type == DirectoryArchive.FILE) {
            expect(Expected.NAME_LENGTH, Short.BYTES);
        } else {
            throw new IOException(
                    "the snapshot has an entry of type " + type + "; only files and directories are allowed");
        }
    }

    private void onNameLength(int length) throws IOException {
        if (length == 0 || length > DirectoryArchive.MAX_NAME_BYTES) {
            throw new IOException("the snapshot has a name of " + length + " bytes; 1 to "
                    + DirectoryArchive.MAX_NAME_BYTES + " are allowed");
        }
        expect(Expected.NAME, length);
    }

    private void onName(String name) throws IOException {
        DirectoryArchive.requireValidName(name);
        try {
            entry = directory.resolve(name);
        } catch (InvalidPathException e) {
            throw new IOException("this host cannot store a name of the snapshot; run it in a UTF-8 locale", e);
        }
        if (type == DirectoryArchive.DIRECTORY) {
            Files.createDirectory(entry);
            expect(Expected.TYPE, Byte.BYTES);
        } else {
            expect(Expected.FILE_LENGTH, Long.BYTES);
        }
    }

    private void onFileLength(long length) throws IOException {
        if (length < 0) {
            throw new IOException("the snapshot has a file of " + length + " bytes");
        }
        file = FileChannel.open(entry, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
        remainingBytes = length;
        expect(Expected.CONTENT, 0);
        endFileIfComplete();
    }

    private int writeContent(FileChannel target, byte[] bytes, int offset, int length) throws IOException {
        int wanted = (int) Math.min(Math.min(length, DirectoryArchive.IO_BYTES), remainingBytes);
        int count = target.write(ByteBuffer.wrap(bytes, offset, wanted));
        remainingBytes -= count;
        unsyncedBytes += count;
        if (unsyncedBytes >= SYNC_BYTES) {
            target.force(false);
            unsynced.sync();
            unsyncedBytes = 0;
        }
        endFileIfComplete();
        return count;
    }

    private void endFileIfComplete() throws IOException {
        if (remainingBytes == 0) {
            close();
            expect(Expected.TYPE, Byte.BYTES);
            unsynced.add(entry);
        }
    }

    /** Checks that the stream was complete, and makes the directory's content durable. Blocks. */
    public void finish() throws IOException {
        if (expected != Expected.NOTHING) {
            throw new IOException("the snapshot ends in the middle of its directory");
        }
        syncTree(directory);
        unsynced.sync();
    }

    private void syncTree(Path tree) throws IOException {
        for (Path each : Directories.list(tree)) {
            if (Files.isDirectory(each, LinkOption.NOFOLLOW_LINKS)) {
                syncTree(each);
            }
        }
        unsynced.add(tree);
    }

    /** Closes the file that is being written. It deletes nothing. */
    @Override
    public void close() throws IOException {
        FileChannel open = file;
        file = null;
        if (open != null) {
            open.close();
        }
    }
}
