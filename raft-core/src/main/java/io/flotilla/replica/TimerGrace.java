package io.flotilla.replica;

import io.flotilla.codec.StoredRecord.ClockRecord;
import io.flotilla.statemachine.TimedStateMachine;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Decides how long timer entries wait after a time without a working leader. Owned by the step worker.
 *
 * <p>A grace period begins when a replica first applies an entry of a new leader, unless a transfer made that leader.
 * Followers track it too, so that it continues after a transfer. One also begins after a stall, because a leader that
 * nobody can replace keeps its term. A period takes effect only if a deadline that was pending at its beginning falls
 * into it.
 *
 * <p>Periods are counted until every deadline up to the end of the last one is gone. The count is limited and stored,
 * so neither elections nor restarts can postpone a timer without end.
 */
final class TimerGrace {
    /** An outage often follows a failover, so one period is too few. */
    private static final int MAX_PERIODS = 2;

    private final long lengthNs;

    /** The last term in which this replica has applied an entry of a known leader; 0 for none. */
    private long servedTerm;

    // A leader of this term that serves by this time has taken over without an outage.
    private long transferTerm;
    private long transferDeadlineNs;

    // The period that has begun but not taken effect: its end, and the earliest deadline at its beginning.
    private long pendingEndNs;
    private long pendingDeadlineMs = TimedStateMachine.NO_DEADLINE;

    // The end of the last period that took effect, on the monotonic clock and in group time.
    private long endNs = Long.MIN_VALUE;
    private long endMs;
    private int count;

    TimerGrace(long lengthMs, @Nullable ClockRecord stored) {
        lengthNs = TimeUnit.MILLISECONDS.toNanos(lengthMs);
        if (stored != null) {
            count = stored.graceCount();
            endMs = stored.graceEndMs();
        }
    }

    /** No timer entry may be appended before this time on the monotonic clock. */
    long endNs() {
        return endNs;
    }

    long endMs() {
        return endMs;
    }

    int count() {
        return count;
    }

    boolean hasPeriodsLeft() {
        return count < MAX_PERIODS;
    }

    /** Notes that a leadership transfer starts an election for {@code term}. */
    void onTransfer(long term, long deadlineNs) {
        if (term == Math.max(servedTerm, transferTerm) + 1) {
            transferTerm = term;
            transferDeadlineNs = deadlineNs;
        }
    }

    /** Called when the replica has applied an entry of its leader's term. */
    void onApplied(long term, long deadlineMs, long nowNs) {
        if (term != servedTerm && (term != transferTerm || nowNs - transferDeadlineNs > 0)) {
            begin(deadlineMs, nowNs);
        }
        servedTerm = term;
    }

    /** Begins a period at the end of an outage. */
    void begin(long deadlineMs, long fromNs) {
        pendingEndNs = fromNs + lengthNs;
        pendingDeadlineMs = deadlineMs;
    }

    /**
     * Call only while the replica applies entries of its leader's term. Returns whether a period took effect.
     *
     * @param nowMs this replica's estimate of the group time. After a restart it can be far behind until the next
     *     command, so the decision is repeated throughout the period
     */
    boolean tryGrant(long deadlineMs, long nowMs, long nowNs) {
        if (deadlineMs > endMs) {
            count = 0;
        }
        long leftMs = TimeUnit.NANOSECONDS.toMillis(pendingEndNs - nowNs);
        if (leftMs <= 0 || pendingDeadlineMs > nowMs + leftMs) {
            return false;
        }
        pendingDeadlineMs = TimedStateMachine.NO_DEADLINE;
        if (!hasPeriodsLeft()) {
            return false;
        }
        count++;
        endNs = pendingEndNs;
        endMs = nowMs + leftMs;
        return true;
    }
}
