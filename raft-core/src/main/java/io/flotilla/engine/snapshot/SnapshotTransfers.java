package io.flotilla.engine.snapshot;

import io.flotilla.FlotillaException;
import io.flotilla.config.SnapshotLimits;
import io.flotilla.engine.runtime.ApplyPool;
import io.flotilla.spi.AgentRunner;
import io.flotilla.spi.Clock;
import io.flotilla.spi.SnapshotStorage;
import java.util.List;

/**
 * The resources shared by a host's snapshot transfers: storage, concurrency and rate limits, and the threads that read,
 * write and restore snapshots. Thread safe.
 */
public final class SnapshotTransfers {
    /** A task counts as stuck after this long. The limit is high because a large state machine is slow to restore. */
    private static final long STUCK_NS = 600_000_000_000L;

    private final SnapshotStorage storage;
    private final TransferSlots outgoing;
    private final TransferSlots incoming;
    private final SendRate rate;
    private final long maxChunkBytes;
    private final ApplyPool files;
    private final ApplyPool recoveries;

    public SnapshotTransfers(SnapshotLimits limits, long maxChunkBytes, SnapshotStorage storage, Clock clock) {
        this.storage = storage;
        this.maxChunkBytes = maxChunkBytes;
        this.outgoing = new TransferSlots(limits.sent());
        this.incoming = new TransferSlots(limits.taken());
        this.rate = new SendRate(limits.bytesPerSecond());
        // One thread per incoming transfer, plus one so that chunks are still sent while the others verify received
        // files.
        this.files = new ApplyPool("transfer", limits.taken() + 1, STUCK_NS, clock);
        this.recoveries = new ApplyPool("recovery", limits.taken(), STUCK_NS, clock);
    }

    SnapshotStorage storage() {
        return storage;
    }

    TransferSlots outgoing() {
        return outgoing;
    }

    TransferSlots incoming() {
        return incoming;
    }

    /** The bytes of chunks that one incoming transfer may have requested and not yet stored. */
    long chunkBytesPerTransfer() {
        return maxChunkBytes / Math.max(1, incoming.takenCount());
    }

    SendRate rate() {
        return rate;
    }

    /** Queues file I/O for chunks, or the verification of one file; false if the queue is full or the host is closing. */
    boolean submitFileIo(Runnable work) {
        return files.offer(work);
    }

    /** Queues the opening or recovery of a state machine; false if the queue is full or the host is closing. */
    public boolean submitRecovery(Runnable recovery) {
        return recoveries.offer(recovery);
    }

    public void start(AgentRunner by, AgentRunner.FailureListener listener) {
        files.start(by, listener);
        recoveries.start(by, listener);
    }

    /** Looks for tasks that hang. */
    public void checkForStuckTasks(long nowNs) {
        files.checkForStuckTasks(nowNs);
        recoveries.checkForStuckTasks(nowNs);
    }

    /** Describes each task that hangs. */
    public List<String> describeStuckTasks() {
        List<String> text = files.describeStuckTasks();
        text.addAll(recoveries.describeStuckTasks());
        return text;
    }

    public boolean stop(long timeoutMs, FlotillaException cause) {
        boolean ended = recoveries.stop(timeoutMs, cause);
        return files.stop(timeoutMs, cause) && ended;
    }

    /** Whether restores or invitations wait for a thread. */
    public boolean hasQueuedRecoveries() {
        return recoveries.queuedCount() > 0;
    }
}
