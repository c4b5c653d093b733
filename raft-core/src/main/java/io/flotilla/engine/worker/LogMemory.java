package io.flotilla.engine.worker;

import io.flotilla.model.EntryBlock;
import io.flotilla.model.internal.Message;
import io.flotilla.replica.Replica;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Bounds the heap that log entries take on one step worker, apart from a leader's proposals, which have their own
 * limit. Owned by the step worker, except where a method names the log reader.
 *
 * <p>Above half of the limit, a replica that holds more than its share evicts the entries that are already in the log
 * store. Above the limit, a replica refuses new entries beyond its share (see {@link RefusedAppends}), and reads
 * from the log store wait. Neither affects safety. Both let one request through per {@link #PROGRESS_NS}, so that
 * groups make progress even if memory is never freed. The entries of the previous such request must have left first.
 *
 * <p>The entries that a state machine is applying are not counted, so that one hung group does not slow the others.
 */
public final class LogMemory {
    private static final long PROGRESS_NS = 100_000_000L;

    /** The shares of all replicas add up to the limit divided by this constant. */
    private static final int SHARES_DIVISOR = 4;

    private final long limitBytes;
    /** The sum of {@code Replica.countedBytes} over the awake replicas. */
    private long heldBytes;

    /**
     * The sum of {@code Replica.shareBytes}. It is bounded separately, because a share shrinks as replicas wake, and
     * earlier replicas may still hold larger shares.
     */
    private long shareBytes;

    private volatile long publishedBytes;
    /** The bytes that the log reader has read, and that {@link #publishedBytes} does not include yet. */
    private final AtomicLong readBytes = new AtomicLong();

    private long deliveredBytes;
    /** The last message that was accepted above the limit: its time, its replica and its last index. */
    private long acceptedNs;

    private @Nullable Replica accepted;
    private long acceptedIndex;
    /** The time of the last read. Owned by the log reader. */
    private long readNs;

    /**
     * The replica whose read for its state machine has passed above the limit, until it gives up these entries. The log
     * reader sets it, and the step worker clears it.
     */
    private volatile @Nullable Replica excessReader;

    private volatile long excessReadNs;
    private boolean excessDelivered;

    LogMemory(long limitBytes, long nowNs) {
        this.limitBytes = limitBytes;
        this.acceptedNs = nowNs;
        this.readNs = nowNs;
    }

    long heldBytes() {
        return heldBytes;
    }

    /** Recounts the bytes that a replica holds. Called after the replica is processed, and during its maintenance. */
    void update(Replica replica, int awake) {
        setCountedBytes(replica, replica.heldBytes());
        if (heldBytes > limitBytes / 2 && replica.countedBytes > share(awake)) {
            replica.raft().evictEntries();
            setCountedBytes(replica, replica.heldBytes());
        }
    }

    /** Counts the entries of an accepted message at once, so that later messages of the same iteration see them. */
    void onReceived(Replica replica, int awake) {
        boolean wasFull = isFull();
        setCountedBytes(replica, replica.heldBytes());
        if (wasFull && replica.countedBytes <= share(awake)) {
            setShareBytes(replica, replica.countedBytes);
        }
    }

    boolean isBelowHalf() {
        return heldBytes + readBytes.get() <= limitBytes / 2;
    }

    /** Counts entries that a steady replica holds outside its protocol. The next recount replays them first. */
    void onDeferred(Replica replica, long bytes) {
        setCountedBytes(replica, replica.countedBytes + bytes);
    }

    /** Stops counting the entries of a replica that is suspended or removed. */
    void onInactive(Replica replica) {
        accepted = replica.equals(accepted) ? null : accepted;
        setCountedBytes(replica, 0);
    }

    private void setCountedBytes(Replica replica, long bytes) {
        heldBytes += bytes - replica.countedBytes;
        replica.countedBytes = bytes;
        if (bytes < replica.shareBytes) {
            setShareBytes(replica, bytes);
        }
    }

    private void setShareBytes(Replica replica, long bytes) {
        shareBytes += bytes - replica.shareBytes;
        replica.shareBytes = bytes;
    }

    private boolean fitsShare(Replica replica, long bytes, int awake) {
        return replica.countedBytes + bytes <= share(awake) && shareBytes + bytes <= limitBytes / SHARES_DIVISOR;
    }

    private boolean isFull() {
        return heldBytes + readBytes.get() > limitBytes;
    }

    private long share(int awake) {
        return limitBytes / SHARES_DIVISOR / Math.max(1, awake);
    }

    /** The memory for which refused leaders may be invited. Some is left for the leaders that are still sending. */
    long spareBytes() {
        return limitBytes - limitBytes / SHARES_DIVISOR - heldBytes - readBytes.get();
    }

    /** Whether one message would be accepted above the limit now. */
    boolean mayExceedLimit(long nowNs) {
        return nowNs - acceptedNs >= PROGRESS_NS && !isWaitingForTheStore();
    }

    /** Whether the replica has memory for the entries of a message. */
    boolean hasCapacityFor(Replica replica, Message.Replicate append, int awake, long nowNs) {
        if (append.blocks().isEmpty() || !isFull() || fitsShare(replica, bytesOf(append.blocks()), awake)) {
            return true;
        }
        if (!mayExceedLimit(nowNs)) {
            return false;
        }
        acceptedNs = nowNs;
        // If the leader cannot commit, the entries that pass above the limit would otherwise accumulate.
        replica.raft().evictDurableEntries();
        accepted = replica;
        acceptedIndex = append.blocks().get(append.blocks().size() - 1).lastIndex();
        return true;
    }

    /**
     * Whether the last message that was accepted above the limit is not durable yet. Accepting another message would
     * only use more memory.
     */
    private boolean isWaitingForTheStore() {
        Replica last = accepted;
        return last != null
                && last.isActive()
                && last.raft().durableIndex()
                        < Math.min(acceptedIndex, last.raft().lastIndex());
    }

    /**
     * Whether a read for this step worker may start now. If so, the log reader must start it.
     *
     * @param forStateMachine whether the entries stay until they are applied, instead of being sent to a member
     */
    public boolean tryStartRead(Replica replica, boolean forStateMachine, long nowNs) {
        if (readBytes.get() + publishedBytes <= limitBytes) {
            return true;
        }
        if (nowNs - readNs < PROGRESS_NS || (forStateMachine && excessReader != null)) {
            return false;
        }
        if (forStateMachine) {
            excessReadNs = nowNs;
            excessReader = replica;
        }
        return true;
    }

    /** Counts the blocks of a completed read against the limit. Called by the log reader. */
    public void onRead(List<EntryBlock> blocks, long nowNs) {
        readNs = nowNs;
        readBytes.addAndGet(bytesOf(blocks));
    }

    /** Called when the result of a read has reached the step worker. */
    public void onDelivered(WorkerEvent.Range read) {
        deliveredBytes += bytesOf(read.blocks());
        excessDelivered |= read.member() == 0 && read.replica().equals(excessReader);
    }

    /**
     * Permits the next read above the limit once the last one is applied. A replica that takes longer must read the
     * rest again, unless it waits for an apply thread, which the next replica would do too.
     */
    private void releaseExcessRead(long nowNs) {
        Replica reader = excessReader;
        if (reader == null || !excessDelivered) {
            return;
        }
        if (!reader.holdsReadEntries() || (nowNs - excessReadNs >= PROGRESS_NS && reader.tryDiscardReadEntries())) {
            setCountedBytes(reader, Math.min(reader.countedBytes, reader.heldBytes()));
            excessDelivered = false;
            excessReader = null;
        }
    }

    /** Publishes {@link #heldBytes} to the log reader. Call when all replicas have been processed. */
    void publish(long nowNs) {
        releaseExcessRead(nowNs);
        if (publishedBytes != heldBytes) {
            publishedBytes = heldBytes;
        }
        if (deliveredBytes != 0) {
            readBytes.addAndGet(-deliveredBytes);
            deliveredBytes = 0;
        }
    }

    /** The bytes of the entries that were read and have not reached their replica. */
    long readBytes() {
        return readBytes.get();
    }

    public static long bytesOf(List<EntryBlock> blocks) {
        long bytes = 0;
        for (int i = 0; i < blocks.size(); i++) {
            bytes += blocks.get(i).length();
        }
        return bytes;
    }
}
