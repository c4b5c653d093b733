package io.flotilla.replica;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A hashed timer wheel whose buckets are linked through the replicas, so that adding and cancelling take constant time
 * and no memory. Agrona's wheel searches a bucket for a free slot and never shrinks, which is slow when thousands of
 * timers share a tick. Owned by the step worker.
 */
public final class TimerWheel {
    /** The resolution, about 8 ms. A timer fires at the end of its tick. */
    public static final long TICK_NS = 1L << 23;

    private static final int BUCKETS = 256;

    /** The oldest timer of each bucket. The timers of a bucket form a circular list. */
    private final @Nullable Scheduled[] buckets = new Scheduled[BUCKETS];

    private final long startNs;
    /** The first tick that has not been expired. */
    private long tick;

    private int count;

    public TimerWheel(long startNs) {
        this.startNs = startNs;
    }

    /** The number of timers. */
    public int count() {
        return count;
    }

    /** The end of the first tick that may have a due timer; {@code Long.MAX_VALUE} if there are no timers. */
    public long nextDueNs() {
        for (long at = tick; count > 0 && at < tick + BUCKETS; at++) {
            if (buckets[(int) (at % BUCKETS)] != null) {
                return startNs + (at + 1) * TICK_NS;
            }
        }
        return Long.MAX_VALUE;
    }

    /** Adds a timer for an owner that has no timer yet. A deadline in the past counts as the current tick. */
    public void add(Scheduled owner, long deadlineNs) {
        int bucket = (int) (Math.max(tick, (deadlineNs - startNs) / TICK_NS) % BUCKETS);
        Scheduled head = buckets[bucket];
        owner.timerDeadlineNs = deadlineNs;
        owner.timerBucket = (short) bucket;
        if (head == null) {
            buckets[bucket] = owner;
        } else {
            owner.nextTimer = head;
            owner.previousTimer = head.previousTimer;
            head.previousTimer.nextTimer = owner;
            head.previousTimer = owner;
        }
        count++;
    }

    /** Cancels the owner's timer, which must exist. */
    @SuppressWarnings("ReferenceEquality") // list nodes are compared by identity
    public void remove(Scheduled owner) {
        if (buckets[owner.timerBucket] == owner) {
            buckets[owner.timerBucket] = owner.nextTimer == owner ? null : owner.nextTimer;
        }
        owner.previousTimer.nextTimer = owner.nextTimer;
        owner.nextTimer.previousTimer = owner.previousTimer;
        owner.nextTimer = owner;
        owner.previousTimer = owner;
        owner.timerDeadlineNs = Long.MAX_VALUE;
        count--;
    }

    /**
     * For every tick that has ended, calls {@code due} with the owner of each due timer. The callback must remove that
     * timer and no other.
     */
    @SuppressWarnings("ReferenceEquality") // list nodes are compared by identity
    public void expire(long nowNs, Consumer<Scheduled> due) {
        long current = (nowNs - startNs) / TICK_NS;
        for (tick = Math.max(tick, current - BUCKETS); tick < current; tick++) {
            Scheduled next = buckets[(int) (tick % BUCKETS)];
            Scheduled last = next == null ? null : next.previousTimer;
            while (next != null) {
                Scheduled owner = next;
                next = owner == last ? null : owner.nextTimer;
                if (nowNs - owner.timerDeadlineNs >= 0) {
                    due.accept(owner);
                }
            }
        }
    }
}
