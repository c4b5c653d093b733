package io.flotilla.snapshot;

import io.flotilla.spi.SnapshotStorage;
import io.flotilla.spi.SnapshotStorage.NewFile;
import io.flotilla.spi.SnapshotStorage.StoredFile;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot that arrives part by part: held to the length and the checksum that were announced, and believed when it is whole, durable and verified. Used by one
 * thread at a time.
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
     * @param name of the file here; no other has it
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
     * Takes the next part. Blocks for the disk; after the last part until the whole file is durable and read once.
     *
     * @throws CorruptSnapshotException if the parts are not what was announced
     * @throws IOException if the storage failed; in both cases nothing is left of what came, and nothing more can be added
     */
    public void add(byte[] part) throws IOException {
        try {
            if (part.length == 0 || part.length > length - received) {
                throw new CorruptSnapshotException("a chunk of " + part.length + " bytes does not fit at offset "
                        + received + " of a snapshot of " + length + " bytes");
            }
            NewFile target = file;
            if (target == null) {
                target = storage.create(name);
                file = target;
            }
            target.write(part, 0, part.length);
            received += part.length;
            if (received == length) {
                target.commit();
                target.close();
                header = verified();
            }
        } catch (IOException | RuntimeException e) {
            discard();
            throw e;
        }
    }

    private SnapshotHeader verified() throws IOException {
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

    /** Bytes that have arrived; the next part begins there. */
    public long received() {
        return received;
    }

    /** What it is of, once it is whole and verified; null before. */
    public @Nullable SnapshotHeader header() {
        return header;
    }

    /** Nobody needs it: deletes what has come. Blocks. What cannot be deleted goes at the next start. */
    public void discard() {
        NewFile target = file;
        if (target == null) {
            return;
        }
        file = null;
        header = null;
        try {
            target.close();
            storage.delete(name);
        } catch (IOException | RuntimeException e) {
            // the storage has failed, and whoever uses it next is told
        }
    }
}
