package io.flotilla.snapshot;

import io.flotilla.spi.SnapshotStorage;
import io.flotilla.spi.SnapshotStorage.StoredFile;
import java.io.IOException;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot that is being sent in chunks. Once open, it stays readable even if a newer one replaces it. Thread safe.
 */
public final class OutgoingSnapshot {
    private final SnapshotStorage storage;
    private final String name;
    private final ReentrantLock lock = new ReentrantLock();
    /** Guarded by {@link #lock}. */
    private @Nullable StoredFile file;

    private volatile boolean closed;

    /** @param name the name of the file, which is opened at the first read */
    public OutgoingSnapshot(SnapshotStorage storage, String name) {
        this.storage = storage;
        this.name = name;
    }

    /** Reads {@code length} bytes at {@code offset}, which must lie within the recorded length. Blocks. */
    public byte[] read(long offset, int length) throws IOException {
        byte[] bytes = new byte[length];
        lock.lock();
        try {
            for (int filled = 0; filled < length; ) {
                int read = openIfNeeded().read(offset + filled, bytes, filled, length - filled);
                if (read <= 0) {
                    throw new CorruptSnapshotException("the snapshot is truncated at byte " + (offset + filled));
                }
                filled += read;
            }
            return bytes;
        } finally {
            unlock();
        }
    }

    /**
     * Verifies the whole file. Blocks.
     *
     * @throws IOException if it is damaged, or its checksum is not {@code checksum}
     */
    public void verify(long checksum) throws IOException {
        lock.lock();
        try {
            new SnapshotReader(openIfNeeded()).verify(checksum);
        } finally {
            unlock();
        }
    }

    private StoredFile openIfNeeded() throws IOException {
        if (closed) {
            throw new IOException("snapshot " + name + " is no longer being sent");
        }
        StoredFile found = file;
        if (found == null) {
            found = storage.open(name);
            file = found;
        }
        return found;
    }

    private void unlock() {
        lock.unlock();
        if (closed) {
            close();
        }
    }

    public boolean isClosed() {
        return closed;
    }

    /** Closes the file. If a read is in progress, that read closes it, because the read may hang. */
    public void close() {
        closed = true;
        if (!lock.tryLock()) {
            return;
        }
        try {
            StoredFile found = file;
            file = null;
            if (found != null) {
                found.close();
            }
        } catch (IOException | RuntimeException e) {
            // no data is lost, because the file was only read
        } finally {
            lock.unlock();
        }
    }
}
