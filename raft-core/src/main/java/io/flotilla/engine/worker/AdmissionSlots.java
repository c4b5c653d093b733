package io.flotilla.engine.worker;

import io.flotilla.replica.Replica;

/**
 * Counts the groups of a step worker that work on requests. Owned by that worker.
 *
 * <p>A group's slot ends when it has applied something or has nothing in progress. It also expires, so that groups without a
 * quorum do not block the others. The expiry follows the time that groups take to finish. With a fixed one, slow groups
 * would count as stuck, and the work admitted in their place would make them slower still.
 */
final class AdmissionSlots {
    /** A slot expires at the end of the period after the one in which it was taken. A period is at least this long. */
    private static final long MIN_PERIOD_NS = 250_000_000L;

    /** All slots expire if they are taken and no group finishes for at least this long. */
    private static final long MIN_STUCK_NS = 50_000_000L;

    /** Neither time grows beyond this. */
    private static final long MAX_EXPIRY_NS = 1_000_000_000L;

    /** Both are this multiple of {@link #durationNs}. */
    private static final int EXPIRY_FACTOR = 6;

    /** A longer duration raises the estimate by this part of itself, plus {@link #MIN_STEP_NS}. */
    private static final int STEP_DIVISOR = 128;

    private static final long MIN_STEP_NS = 50_000L;

    /** A shorter duration lowers it by this many steps, so that it settles where an eighth of the durations are shorter. */
    private static final int STEPS_DOWN = 7;

    private final Timers timers;
    private final int count;

    private int period = 1;
    private long periodStartNs;
    private int takenInThisPeriod;
    private int takenInLastPeriod;

    /** When a slot was last free or freed. All times here are protocol times. */
    private long progressNs;

    /** How long the fastest groups take to finish. Overload slows all groups, but a slow host only some. */
    private long durationNs;

    AdmissionSlots(Timers timers, int count) {
        this.timers = timers;
        this.count = count;
        this.periodStartNs = timers.protocolNowNs();
    }

    int taken() {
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
        takenInThisPeriod -= replica.slotPeriod == period ? 1 : 0;
        takenInLastPeriod -= nextPeriod(replica.slotPeriod) == period ? 1 : 0;
        replica.slotPeriod = 0;
        progressNs = timers.protocolNowNs();
        if (replica.raft().leaderId() != 0) { // otherwise its requests have failed, which says nothing about the load
            estimate(progressNs - replica.slotSinceNs);
        }
    }

    private void estimate(long sampleNs) {
        long stepNs = durationNs / STEP_DIVISOR + MIN_STEP_NS;
        durationNs = sampleNs > durationNs
                ? Math.min(durationNs + stepNs, MAX_EXPIRY_NS)
                : Math.max(durationNs - STEPS_DOWN * stepNs, sampleNs);
    }

    /** Call at the start of each iteration. */
    void expire() {
        long nowNs = timers.protocolNowNs();
        long expiryNs = Math.min(EXPIRY_FACTOR * durationNs, MAX_EXPIRY_NS);
        if (taken() < count) {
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
