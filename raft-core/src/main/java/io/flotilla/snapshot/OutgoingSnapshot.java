package io.flotilla.snapshot;

import io.flotilla.spi.SnapshotStorage;
import io.flotilla.spi.SnapshotStorage.StoredFile;
import java.io.IOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot that is being sent in chunks. Once open, it stays readable even if a newer one replaces it. Thread safe.
 */
public final class OutgoingSnapshot {
    private final SnapshotStorage storage;
    private final String name;
    private @Nullable StoredFile file;
    private boolean closed;

    /** @param name the name of the file, which is opened at the first read */
    public OutgoingSnapshot(SnapshotStorage storage, String name) {
        this.storage = storage;
        this.name = name;
    }

    /** Reads up to {@code length} bytes at {@code offset}; none past the end. Blocks. */
    public synchronized byte[] read(long offset, int length) throws IOException {
        byte[] bytes = new byte[length];
        int read = openIfNeeded().read(offset, bytes, 0, length);
        return read == length ? bytes : Arrays.copyOf(bytes, Math.max(read, 0));
    }

    /**
     * Verifies the whole file. Blocks.
     *
     * @throws IOException if it is damaged, or its checksum is not {@code checksum}
     */
    public synchronized void verify(long checksum) throws IOException {
        SnapshotReader reader = new SnapshotReader(openIfNeeded());
        reader.verify();
        if (reader.checksum() != checksum) {
            throw new CorruptSnapshotException("the file must have checksum " + Long.toHexString(checksum) + ", it has "
                    + Long.toHexString(reader.checksum()));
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

    /** Closes the file. */
    public synchronized void close() {
        closed = true;
        StoredFile found = file;
        file = null;
        if (found != null) {
            try {
                found.close();
            } catch (IOException e) {
                // no data is lost, because the file was only read
            }
        }
    }
}
