package io.flotilla.engine.worker;

import io.flotilla.replica.Replica;

/**
 * Counts the groups of a step worker that work on requests. Owned by that worker.
 *
 * <p>A group's slot is freed when the group has applied an entry or has no request in progress. A slot also expires, so
 * that groups without a quorum do not block the others. The expiry time follows the time that groups take to finish. If
 * the expiry time were fixed, slow groups would count as stuck, and the work admitted in their place would make them
 * slower still.
 */
final class AdmissionSlots {
    /** The minimum length of a period. A slot taken in one period expires at the end of the next. */
    private static final long MIN_PERIOD_NS = 250_000_000L;

    /** If all slots are taken and no group finishes for at least this long, all slots expire. */
    private static final long MIN_STUCK_NS = 50_000_000L;

    /** The upper limit for both the period and the no-progress timeout, after which all slots expire. */
    private static final long MAX_EXPIRY_NS = 1_000_000_000L;

    /** The period and the no-progress timeout are {@link #durationNs} times this factor, clamped to their limits. */
    private static final int EXPIRY_FACTOR = 6;

    /**
     * A sample above {@link #durationNs} raises that estimate by one step. A step is the estimate divided by this
     * constant, plus {@link #MIN_STEP_NS}.
     */
    private static final int STEP_DIVISOR = 128;

    private static final long MIN_STEP_NS = 50_000L;

    /**
     * A sample below the estimate lowers it by this many steps, so the estimate settles where an eighth of the samples
     * are shorter.
     */
    private static final int STEPS_DOWN = 7;

    private final Timers timers;

    private int period = 1;
    private long periodStartNs;
    private int takenInThisPeriod;
    private int takenInLastPeriod;

    /** The last time that a slot was available or was released. All times here are protocol times. */
    private long progressNs;

    /**
     * An estimate of how long the fastest groups take to finish. The fastest are used because overload slows all
     * groups, while a slow host slows only some.
     */
    private long durationNs;

    AdmissionSlots(Timers timers) {
        this.timers = timers;

        this.periodStartNs = timers.protocolNowNs();
    }

    int takenCount() {
        return takenInThisPeriod + takenInLastPeriod;
    }

    /** Gives the replica a slot, unless it has one. */
    void take(Replica replica) {
        if (replica.slotPeriod == 0) {
            replica.slotPeriod = period;
            replica.slotIndex = replica.appliedIndex();
            replica.slotSinceNs = timers.protocolNowNs();
            takenInThisPeriod++;
        }
    }

    void freeIfDone(Replica replica) {
        if (replica.slotPeriod == 0
                || (replica.appliedIndex() <= replica.slotIndex && replica.hasRequestsInProgress())) {
            return;
        }
        free(replica, replica.raft().leaderId() != 0);
    }

    void free(Replica replica, boolean hasLeader) {
        takenInThisPeriod -= replica.slotPeriod == period ? 1 : 0;
        takenInLastPeriod -= nextPeriod(replica.slotPeriod) == period ? 1 : 0;
        replica.slotPeriod = 0;
        progressNs = timers.protocolNowNs();
        // Without a leader, the replica's requests have failed, so their duration says nothing about the load.
        if (hasLeader) {
            updateDurationEstimate(progressNs - replica.slotSinceNs);
        }
    }

    private void updateDurationEstimate(long sampleNs) {
        long stepNs = durationNs / STEP_DIVISOR + MIN_STEP_NS;
        durationNs = sampleNs > durationNs
                ? Math.min(durationNs + stepNs, MAX_EXPIRY_NS)
                : Math.max(durationNs - STEPS_DOWN * stepNs, sampleNs);
    }

    /** Call at the start of each iteration, with the number of slots. */
    void expire(int count) {
        long nowNs = timers.protocolNowNs();
        long expiryNs = Math.min(EXPIRY_FACTOR * durationNs, MAX_EXPIRY_NS);
        if (takenCount() < count) {
            progressNs = nowNs;
        } else if (nowNs - progressNs >= Math.max(MIN_STUCK_NS, expiryNs)) {
            progressNs = nowNs;
            beginPeriod();
            beginPeriod();
        }
        if (nowNs - periodStartNs >= Math.max(MIN_PERIOD_NS, expiryNs)) {
            periodStartNs = nowNs;
            beginPeriod();
        }
    }

    private void beginPeriod() {
        period = nextPeriod(period);
        takenInLastPeriod = takenInThisPeriod;
        takenInThisPeriod = 0;
    }

    private static int nextPeriod(int after) {
        return after == Integer.MAX_VALUE ? 1 : after + 1;
    }
}
