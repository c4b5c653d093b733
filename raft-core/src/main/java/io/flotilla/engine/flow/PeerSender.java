package io.flotilla.engine.flow;

import io.flotilla.spi.FrameParts;
import java.util.function.LongSupplier;

/** One step worker's use of a {@link PeerLink}: the credit that it holds, and its waiters. Owned by that worker. */
public final class PeerSender {
    /** A worker that has not looked at its waiters for this long may hang, so no credit is set aside for it. */
    private static final long ABSENT_NS = 100_000_000;

    /** Keeps an iteration short. */
    private static final int WAITERS_PER_ITERATION = 4096;

    /** Bulk credit that is held while a file or the log is read. */
    public final class Reservation {
        private final long bytes;

        private Reservation(long bytes) {
            this.bytes = bytes;
            link.reserve(Priority.BULK, bytes);
        }

        public long bytes() {
            return bytes;
        }

        /** Ends the reservation. Call it once, and send {@code usedBytes} in the same iteration. */
        public void release(long usedBytes) {
            link.reserve(Priority.BULK, usedBytes - bytes);
            bulkBytes += usedBytes;
        }
    }

    private final PeerLink link;
    private final LongSupplier clock;
    private final Runnable wake;
    private final WaitingList fresh = new WaitingList();
    private final WaitingList bulk = new WaitingList();
    /** The credit for messages that have yet to reach the transport. It is returned at the end of each iteration. */
    private long freshBytes;

    private long bulkBytes;
    /** 0 until it is first needed in an iteration. */
    private int frameBytes;

    private boolean hasTurn;
    private volatile long ranNs;
    private volatile int waitingCount;

    /**
     * Creates a sender for a worker whose iteration began at the time of {@code clock}. Any thread may run
     * {@code wake}.
     */
    public PeerSender(PeerLink link, LongSupplier clock, Runnable wake) {
        this.link = link;
        this.clock = clock;
        this.wake = wake;
    }

    public PeerLink link() {
        return link;
    }

    /** The size at which a data frame or a message ends. */
    public int frameBytes() {
        if (frameBytes == 0) {
            frameBytes = link.frameBytes(clock.getAsLong());
        }
        return frameBytes;
    }

    /** The bytes that the window has room for; not positive if it is full. */
    public long credit(Priority priority) {
        return link.credit(this, priority, clock.getAsLong());
    }

    /** Takes credit for a message that is sent in this iteration. If it returns false, call {@link #await}. */
    public boolean tryAcquire(Priority priority, long bytes) {
        if (hasTurn) {
            hasTurn = false;
            link.reserve(priority, bytes);
        } else if (!fresh.isEmpty()
                || !queue(priority).isEmpty()
                || !link.tryReserve(this, priority, bytes, clock.getAsLong())) {
            return false;
        }
        if (priority == Priority.FRESH) {
            freshBytes += bytes;
        } else {
            bulkBytes += bytes;
        }
        return true;
    }

    /** Holds the credit of a waiter's turn beyond this iteration. */
    public Reservation reserve(long bytes) {
        return new Reservation(bytes);
    }

    /** Queues a waiter for a message of about this size. If there is credit, it runs at the end of this iteration. */
    public void await(Priority priority, long groupId, long bytes, Waiter waiter) {
        join(priority).others.add(groupId, bytes, waiter);
    }

    /** As {@link #await}, for the response to a request of the peer. */
    public void awaitToRespond(Priority priority, long groupId, long bytes, Waiter waiter) {
        join(priority).responses.add(groupId, bytes, waiter);
    }

    private WaitingList join(Priority priority) {
        if (queue(priority).isEmpty()) {
            link.setWaiting(this, priority, true, clock.getAsLong());
        }
        return queue(priority);
    }

    public boolean hasWaiters() {
        return !fresh.isEmpty() || !bulk.isEmpty();
    }

    /** Runs waiters while there is credit, and returns their number. */
    public int serveWaiters() {
        if (!hasWaiters()) {
            return 0;
        }
        ranNs = clock.getAsLong();
        int count = serve(Priority.FRESH) + serve(Priority.BULK);
        waitingCount = fresh.size() + bulk.size();
        return count;
    }

    private int serve(Priority priority) {
        WaitingList queue = queue(priority);
        int count = 0;
        for (; count < WAITERS_PER_ITERATION && !queue.isEmpty() && credit(priority) > 0; count++) {
            Waiter waiter = queue.remove();
            if (waiter != null) {
                hasTurn = true;
                waiter.onCredit();
                hasTurn = false;
            }
        }
        if (count > 0) {
            link.setWaiting(this, priority, !queue.isEmpty(), clock.getAsLong());
        }
        return count;
    }

    /** Drops the waiters of stopped groups and ended requests, which would pile up if the peer gave no credit. */
    public void removeObsoleteWaiters() {
        for (Priority priority : Priority.values()) {
            if (!queue(priority).isEmpty()) {
                queue(priority).removeObsolete();
                if (queue(priority).isEmpty()) {
                    link.setWaiting(this, priority, false, clock.getAsLong());
                }
            }
        }
    }

    /** Passes a data frame to the transport; false if it was dropped. */
    public boolean send(FrameParts frame) {
        long ofFresh = Math.min(freshBytes, frame.totalLength());
        long ofBulk = Math.min(bulkBytes, frame.totalLength() - ofFresh);
        freshBytes -= ofFresh;
        bulkBytes -= ofBulk;
        return link.send(frame, ofFresh, ofBulk, clock.getAsLong());
    }

    /** Asks the peer for a receipt, unless that has just been done. If it returns true, flush the transport. */
    public boolean probe() {
        return link.probe(clock.getAsLong());
    }

    /** Returns the credit that this iteration has not used. */
    public void endIteration() {
        if (freshBytes + bulkBytes > 0) {
            link.reserve(Priority.FRESH, -freshBytes);
            link.reserve(Priority.BULK, -bulkBytes);
            freshBytes = 0;
            bulkBytes = 0;
        }
        frameBytes = 0;
    }

    private WaitingList queue(Priority priority) {
        return priority == Priority.FRESH ? fresh : bulk;
    }

    // ---- called by any thread ---------------------------------------------------------------------------------------

    boolean isRunning(long nowNs) {
        return nowNs - ranNs < ABSENT_NS;
    }

    int waitingCount() {
        return waitingCount;
    }

    void wake() {
        wake.run();
    }
}
