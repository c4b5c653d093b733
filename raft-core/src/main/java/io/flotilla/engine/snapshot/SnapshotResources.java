package io.flotilla.engine.snapshot;

import io.flotilla.FlotillaException;
import io.flotilla.config.SnapshotLimits;
import io.flotilla.engine.runtime.TaskPool;
import io.flotilla.model.ReplicaKey;
import io.flotilla.snapshot.DiskReports;
import io.flotilla.snapshot.DiskSpace;
import io.flotilla.snapshot.HostSnapshots;
import io.flotilla.snapshot.MeteredWork;
import io.flotilla.snapshot.OutgoingSnapshot;
import io.flotilla.snapshot.SnapshotSaver;
import io.flotilla.snapshot.SnapshotSlots;
import io.flotilla.snapshot.TransferFileQuota;
import io.flotilla.spi.AgentRunner;
import io.flotilla.spi.Clock;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.agrona.IoUtil;

/**
 * The resources shared by a host's snapshot transfers: storage, concurrency and rate limits, and the threads that read,
 * write and restore snapshots. Replicas without a snapshot open on threads of their own, so they never wait for a
 * restore. Thread safe.
 */
public final class SnapshotResources {
    /** A task counts as stuck after this long. The limit is high because a large file is slow to verify. */
    private static final long STUCK_NS = 600_000_000_000L;

    private static final int OPENING_THREADS = 2;

    private final HostSnapshots storage;
    private final Path scratch;
    private final AtomicLong fileNumbers;
    private final SnapshotSlots outgoing;
    private final SnapshotSlots incoming;
    private final TransferFileQuota quota;
    private final SendRate rate;
    private final long maxChunkBytes;
    private final TaskPool files;
    private final TaskPool recoveries;
    private final TaskPool openings;
    private final ObsoleteFiles obsolete;

    /**
     * @param smallFileBytes see {@link TransferFileQuota}
     * @param scratch a directory for the files that state machines add to snapshots; what it holds is deleted
     */
    public SnapshotResources(
            SnapshotLimits limits,
            long maxChunkBytes,
            long smallFileBytes,
            HostSnapshots storage,
            Path scratch,
            Clock clock) {
        this.scratch = scratch;
        this.fileNumbers = new AtomicLong(clock.nanoTime());
        IoUtil.delete(scratch.toFile(), true);
        this.storage = storage;
        this.maxChunkBytes = maxChunkBytes;
        this.outgoing = SnapshotSlots.outgoing(limits);
        this.incoming = SnapshotSlots.incoming(limits, maxChunkBytes);
        this.quota = new TransferFileQuota(limits.sent(), smallFileBytes);
        this.rate = new SendRate(limits.bytesPerSecond());
        // One thread per incoming transfer, plus one so that chunks are still sent while the others verify received
        // files.
        this.files = new TaskPool("transfer", limits.taken() + 1, STUCK_NS, clock, "a call of the snapshot storage");
        this.recoveries = TaskPool.forSnapshots("recovery", limits.taken(), clock, "restoring a snapshot");
        this.openings = new TaskPool("open", OPENING_THREADS, STUCK_NS, clock, "the start of a new replica");
        this.obsolete = new ObsoleteFiles(storage, files::offer, clock.nanoTime());
    }

    HostSnapshots storage() {
        return storage;
    }

    public DiskSpace diskSpace() {
        return storage.space();
    }

    public DiskReports diskReports() {
        return storage.space().reports();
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

    public void close(OutgoingSnapshot file) {
        if (!files.offer(file::close)) {
            file.close();
        }
    }

    /** See {@link ObsoleteFiles#delete}. */
    void delete(String name) {
        obsolete.delete(name);
    }

    /** Queues the restore of a state machine; false if the queue is full or the host is closing. */
    public boolean submitRecovery(MeteredWork recovery) {
        return recoveries.offer(recovery);
    }

    /** Queues the start of a new, empty replica; false if the queue is full or the host is closing. */
    public boolean submitOpening(Runnable opening) {
        return openings.offer(opening);
    }

    public void start(AgentRunner by, AgentRunner.FailureListener listener) {
        files.start(by, listener);
        recoveries.start(by, listener);
        openings.start(by, listener);
    }

    /** Replaces the threads whose task keeps others waiting. Call several times a second. */
    public void replaceBlockedThreads(long nowNs) {
        files.replaceBlockedThreads(nowNs);
        openings.replaceBlockedThreads(nowNs);
        recoveries.replaceSlowThreads(nowNs, false);
    }

    /** Looks for tasks that hang, and repeats failed deletions. Call about once a second. */
    public void runHousekeeping(long nowNs) {
        obsolete.retry(nowNs);
        openings.checkForStuckTasks(nowNs);
        files.checkForStuckTasks(nowNs);
        recoveries.checkForStuckTasks(nowNs);
    }

    /** Describes each task that hangs, and each restore without progress for {@code stalledNs}. */
    public List<String> describeStuckTasks(long stalledNs) {
        List<String> text = files.describeStuckTasks();
        text.addAll(recoveries.describeStuckTasks());
        text.addAll(recoveries.describeStalledTasks(stalledNs));
        text.addAll(openings.describeStuckTasks());
        return text;
    }

    public boolean stop(long timeoutMs, FlotillaException cause) {
        boolean ended = recoveries.stop(timeoutMs, cause);
        ended &= openings.stop(timeoutMs, cause);
        return files.stop(timeoutMs, cause) && ended;
    }

    /** Whether invitations wait for a thread. */
    public boolean hasQueuedOpenings() {
        return openings.queuedCount() > 0;
    }
}
