package io.flotilla.logdb;

import io.flotilla.logdb.internal.DiskRoom;
import io.flotilla.logdb.store.OrderedStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Preallocates zeros after the last page that LMDB uses. A commit that extends the file must also sync the file
 * system's journal (new size, new extents); one that overwrites zeros need not. The zeros are synced by the next
 * commit. They are also the reserve with which a store frees space on a full disk. Owned by the writer thread.
 *
 * <p>Large transactions extend the file themselves, because preallocating would double the bytes written.
 */
final class FileExtender implements AutoCloseable {

    /** The number of zero bytes preallocated at a time. The next commit has to sync them along with its own pages. */
    static final int STEP_BYTES = 1 << 20;

    /** Nothing is preallocated for transactions of this size, which are too large for the write-ahead log. */
    static final int LARGE_BYTES = 128 << 10;

    private final UninterruptibleFile file;
    private final FileStore disk;
    private final DiskRoom room;
    private final ByteBuffer zeros = ByteBuffer.allocateDirect(STEP_BYTES);
    private long fileBytes;

    /** @param room the disk-full check for the file's directory */
    FileExtender(Path path, DiskRoom room) throws IOException {
        this.room = room;
        disk = Files.getFileStore(path);
        file = new UninterruptibleFile(path);
        fileBytes = file.size();
    }

    /** Whether the disk has space for {@code bytes} plus the reserve. */
    boolean hasDiskSpaceFor(long bytes) throws IOException {
        return disk.getUsableSpace() >= bytes + OrderedStore.RESERVE_BYTES;
    }

    /** Length of the file, as last seen. */
    long fileBytes() {
        return fileBytes;
    }

    /** Reads the current length of the file. Thread safe. */
    long currentBytes() throws IOException {
        return file.size();
    }

    /** The preallocated bytes after {@code usedBytes}. Reads the file's length again. */
    long headroom(long usedBytes) throws IOException {
        fileBytes = file.size();
        return Math.max(0, fileBytes - usedBytes);
    }

    /**
     * Extends the file by one step, which the next commit syncs. Existing bytes are not overwritten.
     *
     * @return false if the disk is full; the file may have grown a little
     */
    boolean extend(long usedBytes) throws IOException {
        long at = Math.max(file.size(), usedBytes);
        long end = at + STEP_BYTES;
        try {
            while (at < end) {
                zeros.clear();
                at += file.write(zeros, at);
            }
            return true;
        } catch (IOException e) {
            if (room.isMissing(e)) {
                return false;
            }
            throw e;
        } finally {
            fileBytes = file.size();
        }
    }

    /**
     * Extends the file sparsely to at least this length, so that a truncated tail reads as zeros and no read goes past
     * the end.
     */
    void extendSparsely(long bytes) throws IOException {
        if (file.size() < bytes) {
            file.write(ByteBuffer.allocate(1), bytes - 1);
            fileBytes = file.size();
        }
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
