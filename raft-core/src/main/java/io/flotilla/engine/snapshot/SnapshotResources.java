package io.flotilla.engine.snapshot;

import io.flotilla.config.SnapshotLimits;
import io.flotilla.engine.runtime.TaskPool;
import io.flotilla.model.ReplicaKey;
import io.flotilla.snapshot.HostSnapshots;
import io.flotilla.snapshot.OutgoingSnapshot;
import io.flotilla.snapshot.SnapshotNames;
import io.flotilla.snapshot.SnapshotSaver;
import io.flotilla.snapshot.SnapshotSlots;
import io.flotilla.snapshot.TransferFileQuota;
import io.flotilla.spi.Clock;
import java.io.File;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;
import org.agrona.IoUtil;

/**
 * The resources shared by a host's snapshot transfers: storage, concurrency and rate limits, and the threads that read
 * and write the files. Thread safe.
 */
public final class SnapshotResources {

    private final HostSnapshots storage;
    private final Path scratch;
    private final AtomicLong fileNumbers;
    private final SnapshotSlots outgoing;
    private final SnapshotSlots incoming;
    private final TransferFileQuota quota;
    private final SendRate rate;
    private final long maxChunkBytes;
    private final TaskPool files;
    private final ObsoleteFiles obsolete;

    /**
     * @param smallFileBytes see {@link TransferFileQuota}
     * @param scratch a directory for the files that state machines add to snapshots; an earlier run's are deleted
     */
    public SnapshotResources(
            SnapshotLimits limits,
            long maxChunkBytes,
            long smallFileBytes,
            HostSnapshots storage,
            Path scratch,
            TaskPool files,
            Clock clock) {
        this.scratch = scratch;
        this.fileNumbers = new AtomicLong(clock.nanoTime());
        deleteLeftovers(scratch);
        this.storage = storage;
        this.maxChunkBytes = maxChunkBytes;
        this.outgoing = SnapshotSlots.outgoing(limits);
        this.incoming = SnapshotSlots.incoming(limits, maxChunkBytes);
        this.quota = new TransferFileQuota(limits.sent(), smallFileBytes);
        this.rate = new SendRate(limits.bytesPerSecond());
        this.files = files;
        this.obsolete = new ObsoleteFiles(storage, files::offer, clock.nanoTime());
    }

    private static void deleteLeftovers(Path scratch) {
        File[] leftovers = scratch.toFile().listFiles((parent, name) -> SnapshotNames.hasOwnForm(name));
        for (File leftover : leftovers == null ? new File[0] : leftovers) {
            IoUtil.delete(leftover, true);
        }
    }

    public HostSnapshots storage() {
        return storage;
    }

    public SnapshotSlots outgoing() {
        return outgoing;
    }

    public TransferFileQuota quota() {
        return quota;
    }

    /** The slots for an incoming snapshot of this length. */
    SnapshotSlots incoming(long bytes) {
        return incoming.forLength(bytes);
    }

    /** The bytes of chunks that one incoming transfer may have requested and not yet stored. */
    long chunkBytesPerTransfer() {
        return maxChunkBytes / Math.max(1, incoming.takenCount());
    }

    SendRate rate() {
        return rate;
    }

    /**
     * Queues file I/O for chunks, or the verification of one file; false if the queue is full or the host is closing.
     */
    boolean submitFileIo(Runnable work) {
        return files.offer(work);
    }

    /** Returns a name that this process uses only once, because an earlier file may still wait for its deletion. */
    public String newFileName(ReplicaKey key, long index, String suffix) {
        return key.groupId() + "-" + key.replicaId() + "-" + index + "-"
                + Long.toHexString(fileNumbers.getAndIncrement())
                + suffix;
    }

    public SnapshotSaver newSaver() {
        return new SnapshotSaver(storage, scratch);
    }

    public OutgoingSnapshot open(String name) {
        return new OutgoingSnapshot(storage, name);
    }

    /** See {@link ObsoleteFiles#delete}. */
    void delete(String name) {
        obsolete.delete(name);
    }

    /** Repeats failed deletions. Call about once a second. */
    public void runHousekeeping(long nowNs) {
        obsolete.retry(nowNs);
    }
}
