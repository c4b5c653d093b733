package io.flotilla.request;

import io.flotilla.config.Limits;
import io.flotilla.model.internal.MemoryBudget;
import java.util.concurrent.atomic.AtomicLongFieldUpdater;
import org.jspecify.annotations.Nullable;

/**
 * Limits the bytes that the proposals of one group hold until they are applied. It borrows memory in fixed-size
 * portions from the host's budget. Thread safe; a proposal that fits the borrowed portions costs one compare-and-set.
 *
 * <p>One atomic long holds both numbers: the portions in its high bits, and the bytes in flight in its low {@link
 * #BYTES_BITS}. Until the limit is retired, the bytes never exceed the borrowed memory.
 */
public final class ProposalLimit implements MemoryLimit {
    /** The unit in which replicas borrow, in bytes. Small, so that the budget is enough for very many busy groups. */
    static final long PORTION_BYTES = 1 << 10;

    private static final int BYTES_BITS = 37;
    private static final long BYTES_MASK = (1L << BYTES_BITS) - 1;
    private static final long ONE_PORTION = 1L << BYTES_BITS;
    /** Caps the limit, so that the byte count cannot overflow into the bits of the portion count. */
    private static final long MAX_BYTES = 1L << (BYTES_BITS - 2);

    /** The maximum number of portions to borrow in advance, so that a busy group rarely touches the host's budget. */
    private static final long MAX_SPARE_PORTIONS = 64;

    /** Saves an object for each replica. */
    private static final AtomicLongFieldUpdater<ProposalLimit> STATE =
            AtomicLongFieldUpdater.newUpdater(ProposalLimit.class, "state");

    private final long limitBytes;
    private final MemoryBudget memory;
    private volatile long state;
    /**
     * The size of the largest request above the frame size that may be in flight; 0 for none. It counts against the
     * host's budget, but not against the group's limit or share, so that any admitted size fits and small requests pass
     * it. Races only make it stale.
     */
    private volatile long exemptBytes;

    /** The submission time that new proposals share; 0 if the next one must read the clock. */
    private volatile long sharedSubmissionNs;

    /** Whether {@link #retire} was called. Guarded by {@code this}, as are all changes to the borrowed portions. */
    private boolean retired;

    /** Null if this limit never counts as stalled. */
    private final @Nullable RequestMemory host;
    /** Whether the group has held memory without progress since {@link #waitingSinceNs}. Written under the lock. */
    private volatile boolean waiting;

    private long waitingSinceNs;

    /** Whether that wait has been too long. Only progress clears it, even if the group holds no memory meanwhile. */
    private boolean stalled;

    /** The bytes reserved in {@link RequestMemory#probes}. */
    private long probeBytes;
    /** The borrowed bytes that count against the share of stalled groups. */
    private long stalledBytes;

    /** @param limitBytes the group's limit, capped at 32 GiB */
    public ProposalLimit(long limitBytes, MemoryBudget memory) {
        this(limitBytes, memory, null);
    }

    ProposalLimit(long limitBytes, MemoryBudget memory, @Nullable RequestMemory host) {
        this.host = host;
        this.limitBytes = Math.min(limitBytes, MAX_BYTES);
        this.memory = memory;
    }

    @Override
    public boolean tryAcquire(long bytes) {
        boolean large =
                bytes > Limits.MAX_FRAME_BYTES && bytes <= Limits.MAX_LARGE_MESSAGE_BYTES + Limits.MAX_FRAME_BYTES;
        long exempt = large ? Math.max(exemptBytes, bytes) : exemptBytes;
        while (true) {
            // Adding first and undoing on failure would make concurrent callers fail too.
            long before = state;
            long after = (before & BYTES_MASK) + bytes;
            if (after - exempt > limitBytes) {
                return false;
            }
            if (after <= borrowedBytesOf(before)) {
                if (STATE.compareAndSet(this, before, before + bytes)) {
                    if (large) {
                        exemptBytes = exempt;
                    }
                    return true;
                }
            } else if (!borrow(after, exempt)) {
                return false;
            }
        }
    }

    /**
     * Counts bytes that are already in use, even beyond this limit and the host's budget. Refusing them could starve a
     * group, because its waiting proposals may hold all its memory.
     */
    public synchronized void overdraw(long bytes) {
        while (true) {
            long before = state;
            long missing = retired ? 0 : Math.max(0, portions((before & BYTES_MASK) + bytes) - before / ONE_PORTION);
            if (STATE.compareAndSet(this, before, before + bytes + missing * ONE_PORTION)) {
                memory.overdraw(missing * PORTION_BYTES);
                onBorrowedChanged();
                return;
            }
        }
    }

    @Override
    public synchronized boolean tryOverdraw(long bytes) {
        if (!retired) {
            overdraw(bytes);
        }
        return !retired;
    }

    /** Whether the host's groups hold more than its budget, after {@link #overdraw}. */
    public boolean isHostOverdrawn() {
        return memory.reservedBytes() > memory.limitBytes();
    }

    @Override
    public void release(long bytes) {
        resetSubmissionTime();

        long left = STATE.addAndGet(this, -bytes);
        if (exemptBytes > (left & BYTES_MASK)) {
            exemptBytes = (left & BYTES_MASK) > Limits.MAX_FRAME_BYTES ? left & BYTES_MASK : 0;
        }
        long used = portions(left & BYTES_MASK);
        if (used == 0 || left / ONE_PORTION - used > Math.min(used, 2 * MAX_SPARE_PORTIONS)) {
            returnSparePortions();
        }
    }

    /**
     * Only the time of a batch's oldest proposal is measured. So a proposal that queues up behind another one of its
     * group shares that one's time, and saves a clock read.
     */
    @Override
    public long submissionNs(Measurements metrics) {
        long timeNs = sharedSubmissionNs;
        if (timeNs == 0) {
            timeNs = metrics.now();
            if (timeNs != 0) {
                sharedSubmissionNs = timeNs;
            }
        }
        return timeNs;
    }

    /** Called when a proposal has left the step worker's queue, because it has reached its replica or has ended. */
    public void resetSubmissionTime() {
        if (sharedSubmissionNs != 0) {
            sharedSubmissionNs = 0;
        }
    }

    @Override
    public void onProgress() {
        if (waiting) {
            synchronized (this) {
                waiting = false;
                stalled = false;
                setStalledBytes(0);
            }
        }
    }

    @Override
    public synchronized void onLeaderless() {
        if (host != null && host.isNearlyFull()) {
            waiting = true;
            stalled = true;
        }
    }

    @Override
    public synchronized boolean shouldShed() {
        return exceedsStalledShare(0, exemptBytes);
    }

    /** Finds out whether the group is stalled, and if so, whether {@code moreBytes} exceed the share of such groups. */
    private boolean exceedsStalledShare(long moreBytes, long exempt) {
        if (host == null || (borrowedBytes() == 0 && !stalled) || !host.isUnderPressure()) {
            return false;
        }
        long nowNs = host.nowNs();
        if (!waiting) {
            waitingSinceNs = nowNs;
            waiting = true;
        }
        if (!stalled && nowNs - waitingSinceNs < RequestMemory.STALLED_AFTER_NS) {
            return false;
        }
        stalled = true;
        setStalledBytes(borrowedBytes());
        // The largest command is as large as the share, so one request never counts for more, whatever its overhead.
        long excess = Math.max(0, portions(exempt) * PORTION_BYTES - host.stalledShareBytes());
        return !host.fitsStalledShare(moreBytes - excess);
    }

    private void onBorrowedChanged() {
        if (stalled) {
            setStalledBytes(borrowedBytes());
        } else if (borrowedBytes() == 0) {
            waiting = false;
        }
    }

    private void setStalledBytes(long bytes) {
        if (host != null && bytes == 0 && probeBytes > 0) {
            host.probes().release(probeBytes);
            probeBytes = 0;
        }
        if (host != null && bytes != stalledBytes) {
            host.addStalledBytes(bytes - stalledBytes);
            stalledBytes = bytes;
        }
    }

    /** Grants no more permits, and returns all portions to the host's budget. */
    public synchronized void retire() {
        retired = true;
        returnSparePortions();
    }

    public synchronized boolean isRetired() {
        return retired;
    }

    /** The bytes held by unreleased permits. */
    public long bytes() {
        return state & BYTES_MASK;
    }

    /** The bytes borrowed from the host's budget. */
    long borrowedBytes() {
        return borrowedBytesOf(state);
    }

    /**
     * Borrows enough portions for {@code need} bytes. Returns false if the host's budget is exhausted; after true, the
     * caller must retry its reservation.
     */
    private synchronized boolean borrow(long need, long exempt) {
        long held = state / ONE_PORTION;
        long missing = portions(need) - held;
        long spare = Math.min(held / 2, MAX_SPARE_PORTIONS);
        return !retired
                && (missing <= 0
                        || (spare > 0 && tryTakePortions(held, missing + spare, exempt))
                        || tryTakePortions(held, missing, exempt));
    }

    /**
     * Takes {@code count} portions from the host's budget. After its first proposal, a group gets at most half of what
     * the other groups leave, so that a slow group cannot block them.
     */
    private boolean tryTakePortions(long held, long count, long exempt) {
        long freeAfter = (memory.limitBytes() - memory.reservedBytes()) / PORTION_BYTES - count;
        boolean lent = (held == 0 || held + count - portions(exempt) <= freeAfter)
                && (!exceedsStalledShare(count * PORTION_BYTES, exempt)
                        || (held == 0 && tryReserveProbe(count * PORTION_BYTES)))
                && memory.tryReserve(count * PORTION_BYTES);
        if (lent) {
            STATE.addAndGet(this, count * ONE_PORTION);
        }
        onBorrowedChanged();
        return lent;
    }

    private boolean tryReserveProbe(long bytes) {
        probeBytes = host != null && host.probes().tryReserve(bytes) ? bytes : 0;
        return probeBytes > 0;
    }

    private synchronized void returnSparePortions() {
        long before = state;
        long kept = portionsToKeep(before);
        while (kept < before / ONE_PORTION) {
            if (STATE.compareAndSet(this, before, (kept * ONE_PORTION) | (before & BYTES_MASK))) {
                memory.release((before / ONE_PORTION - kept) * PORTION_BYTES);
                onBorrowedChanged();
                return;
            }
            before = state;
            kept = portionsToKeep(before);
        }
    }

    private long portionsToKeep(long now) {
        return retired ? 0 : portions(now & BYTES_MASK);
    }

    private static long borrowedBytesOf(long state) {
        return state / ONE_PORTION * PORTION_BYTES;
    }

    private static long portions(long bytes) {
        return (bytes + PORTION_BYTES - 1) / PORTION_BYTES;
    }
}
