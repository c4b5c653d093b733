package io.flotilla.snapshot;

import io.flotilla.statemachine.directory.StateHome;
import java.io.Closeable;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot that is being received in chunks. It is trusted only once it is complete, durable, and matches the
 * announced length and checksum. Used by one thread at a time.
 */
public final class IncomingSnapshot {
    /** Where the chunks go. Its methods block. */
    interface Target extends Closeable {
        void write(byte[] chunk) throws IOException;

        /** Makes the snapshot durable, and returns its header if it is intact and has that checksum. */
        SnapshotHeader finish(long checksum) throws IOException;
    }

    /**
     * The replica that gets the snapshot.
     *
     * @param home null unless the library manages its storage
     * @param acceptsRows whether a directory may receive the snapshot of a shared store
     * @param voter whether its group already counts on it
     */
    public record Receiver(@Nullable StateHome home, boolean onDisk, boolean voter, boolean acceptsRows) {}

    private final HostSnapshots storage;
    private final Receiver receiver;
    private final String name;
    private final long length;
    private final long checksum;
    private @Nullable Target file;
    private DiskSpace.@Nullable Claim space;
    private long received;
    private final AtomicLong steps = new AtomicLong();
    private @Nullable SnapshotHeader header;

    /**
     * @param name a unique name for the local file
     * @param length in bytes, as announced
     * @param checksum as announced
     */
    public IncomingSnapshot(HostSnapshots storage, Receiver receiver, String name, long length, long checksum) {
        this.storage = storage;
        this.receiver = receiver;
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
     * @throws IOException if the storage failed, or the snapshot does not fit on the disk
     */
    public void add(byte[] chunk) throws IOException {
        try {
            if (chunk.length == 0 || chunk.length > length - received) {
                throw new CorruptSnapshotException("a chunk of " + chunk.length + " bytes does not fit at offset "
                        + received + " of a snapshot of " + length + " bytes");
            }
            Target target = file;
            if (target == null) {
                space = storage.space().claim(name, length, receiver);
                target = storage.receive(name, receiver, steps::incrementAndGet);
                file = target;
            }
            if (space != null) {
                space.beforeWrite(chunk.length);
            }
            target.write(chunk);
            received += chunk.length;
            steps.incrementAndGet();
            if (received == length) {
                header = target.finish(checksum);
            }
        } catch (Throwable e) {
            discard();
            throw e;
        }
    }

    /** The bytes received so far, which is the offset of the next chunk. */
    public long received() {
        return received;
    }

    /** The number of chunks written and files synced so far. Thread safe. */
    public long steps() {
        return steps.get();
    }

    /** Null until the snapshot is complete and verified. */
    public @Nullable SnapshotHeader header() {
        return header;
    }

    /** Deletes the file. Blocks. If that fails, the file is deleted at the next start. */
    public void discard() {
        storage.space().release(name);
        Target target = file;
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
