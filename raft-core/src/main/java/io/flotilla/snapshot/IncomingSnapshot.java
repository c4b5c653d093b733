package io.flotilla.snapshot;

import io.flotilla.spi.SnapshotStorage;
import io.flotilla.spi.SnapshotStorage.NewFile;
import io.flotilla.spi.SnapshotStorage.StoredFile;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot that is being received in chunks. It is trusted only once it is complete, durable, and matches the
 * announced length and checksum. Used by one thread at a time.
 */
public final class IncomingSnapshot {
    private final SnapshotStorage storage;
    private final String name;
    private final long length;
    private final long checksum;
    private @Nullable NewFile file;
    private long received;
    private @Nullable SnapshotHeader header;

    /**
     * @param name a unique name for the local file
     * @param length in bytes, as announced
     * @param checksum as announced
     */
    public IncomingSnapshot(SnapshotStorage storage, String name, long length, long checksum) {
        this.storage = storage;
        this.name = name;
        this.length = length;
        this.checksum = checksum;
    }

    public String name() {
        return name;
    }

    /**
     * Writes the next chunk. Blocks on the disk; after the last chunk, until the file is durable and verified. After
     * an exception, the file is discarded and no more chunks may be added.
     *
     * @throws CorruptSnapshotException if the chunks do not match the announcement
     * @throws IOException if the storage failed
     */
    public void add(byte[] chunk) throws IOException {
        try {
            if (chunk.length == 0 || chunk.length > length - received) {
                throw new CorruptSnapshotException("a chunk of " + chunk.length + " bytes does not fit at offset "
                        + received + " of a snapshot of " + length + " bytes");
            }
            NewFile target = file;
            if (target == null) {
                target = storage.create(name);
                file = target;
            }
            target.write(chunk, 0, chunk.length);
            received += chunk.length;
            if (received == length) {
                target.commit();
                target.close();
                header = verifyAndReadHeader();
            }
        } catch (Throwable e) {
            discard();
            throw e;
        }
    }

    private SnapshotHeader verifyAndReadHeader() throws IOException {
        try (StoredFile whole = storage.open(name)) {
            SnapshotReader reader = new SnapshotReader(whole);
            reader.verify();
            if (reader.checksum() != checksum) {
                throw new CorruptSnapshotException("checksum " + Long.toHexString(checksum)
                        + " was announced, the file has " + Long.toHexString(reader.checksum()));
            }
            return reader.header();
        }
    }

    /** The bytes received so far, which is the offset of the next chunk. */
    public long received() {
        return received;
    }

    /** Null until the snapshot is complete and verified. */
    public @Nullable SnapshotHeader header() {
        return header;
    }

    /** Deletes the file. Blocks. If that fails, the file is deleted at the next start. */
    public void discard() {
        NewFile target = file;
        if (target == null) {
            return;
        }
        file = null;
        header = null;
        try {
            try {
                target.close();
            } finally {
                storage.delete(name);
            }
        } catch (Throwable e) {
            // the storage has failed, and its next user will get the error
        }
    }
}
