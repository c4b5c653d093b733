package io.flotilla.rsm;

import io.flotilla.codec.StoredRecord.ClockRecord;
import io.flotilla.statemachine.TimedStateMachine;
import org.jspecify.annotations.Nullable;

/**
 * What a {@link TimedStateMachine} reported after its last batch. The applying thread writes it; the step worker reads
 * it when the apply task has returned.
 */
public final class TimerState {
    /** The maximum group time. It is low enough that adding elapsed time cannot overflow. */
    private static final long MAX_TIME_MS = Long.MAX_VALUE / 2;

    private static final long MAX_GRACE_MS = 3_600_000;

    private long lastTimeMs;
    private long deadlineMs = TimedStateMachine.NO_DEADLINE;

    private final boolean startsAutomatically;
    private final long graceMs;

    private volatile @Nullable ClockRecord clockRecord;

    TimerState(TimedStateMachine machine) {
        startsAutomatically = machine.startsTimeAutomatically();
        graceMs = machine.timerGraceMs();
        if (graceMs < 0 || graceMs > MAX_GRACE_MS) {
            throw new IllegalArgumentException(
                    "timerGraceMs() returned " + graceMs + "; it must be within 0.." + MAX_GRACE_MS);
        }
    }

    /** See {@link TimedStateMachine#timerGraceMs}. */
    public long graceMs() {
        return graceMs;
    }

    /** The latest clock record of this group on this host; null if there is none. Thread safe. */
    public @Nullable ClockRecord clockRecord() {
        return clockRecord;
    }

    /** Called before the replica starts, and whenever it writes a record. */
    public void setClockRecord(@Nullable ClockRecord record) {
        clockRecord = record;
    }

    /** Whether the first command starts group time. */
    public boolean startsAutomatically() {
        return startsAutomatically;
    }

    /** The group time of the last applied command or timer. */
    public long lastTimeMs() {
        return lastTimeMs;
    }

    /** The earliest deadline in group time, which is not negative, or {@link TimedStateMachine#NO_DEADLINE}. */
    public long deadlineMs() {
        return deadlineMs;
    }

    /** Takes the time from the batch's last command, in case the state machine has not stored it. */
    void update(TimedStateMachine machine, BlockCommands applied) {
        lastTimeMs = applied.count() > 0 ? applied.timeMs() : Math.max(lastTimeMs, applied.timeMs());
        deadlineMs = Math.max(0, machine.nextDeadlineMs());
    }

    /** Returns the last time that the state machine has stored, and throws if that is out of range. */
    static long storedTimeMs(TimedStateMachine machine) {
        long timeMs = machine.lastTimeMs();
        if (timeMs < 0 || timeMs > MAX_TIME_MS) {
            throw new IllegalStateException("lastTimeMs() returned " + timeMs
                    + "; it must return the timeMs() of the last command or timer, or 0");
        }
        return timeMs;
    }
}
