package io.flotilla.statemachine;

/**
 * Gives a state machine of any kind a replicated clock and timers. Implement it in the same class as the state machine,
 * on every host.
 *
 * <p><b>Group time</b> ({@link Command#timeMs}) counts elapsed milliseconds from 0, and is unrelated to the wall clock.
 * It never goes back, and never runs faster than the leader's monotonic clock. It loses time when the leader changes or
 * the group is down, so a timer can be late but not early.
 *
 * <p>When this interface is added to a running group host by host, the replicas can hold different times until the
 * first command after that deployment, whose time can be lower. Store each time as given, and set no deadline before
 * then.
 *
 * <p><b>State.</b> The engine stores neither the time nor the deadlines. Keep both in the replicated state, and include
 * them in snapshots.
 *
 * <p>These methods never run concurrently with each other or with {@code update}, and follow the rules of
 * {@code update} for determinism and exceptions.
 */
public interface TimedStateMachine {
    /** The value of {@link #nextDeadlineMs} if no timer is set. */
    long NO_DEADLINE = Long.MAX_VALUE;

    /** Returns the {@link Command#timeMs} of the last applied command or timer; 0 before the first. Must be fast. */
    long lastTimeMs();

    /**
     * Returns the earliest deadline in group time, or {@link #NO_DEADLINE}. Called after each batch, so it must be
     * fast.
     */
    long nextDeadlineMs();

    /**
     * Applies a timer entry: store {@code timer.timeMs()}, then handle and remove the deadlines up to that time. Every
     * replica gets this call at the same log index. An {@link OnDiskStateMachine} must also store {@code timer.index()}
     * as its applied index, as for a command.
     *
     * <p>It is possible that no deadline is due, because the leader also uses timer entries to record the time. If many
     * are due, handle a bounded number; another call follows. After 1,000 calls in a row that do not advance a due
     * deadline, further calls are 100 ms apart, and the leader's host reports a problem.
     *
     * @param timer has an empty payload, and is valid only during the call
     */
    void onTimer(Command timer) throws Exception;

    /**
     * Whether the group's first command starts group time. If false, time stands still until {@code Groups.enableTime}
     * is called or a deadline is set. Called once per replica.
     */
    default boolean startsTimeAutomatically() {
        return true;
    }

    /**
     * How long timers wait once the group works again after an election, a restart or a stall, so that clients can
     * renew their deadlines. Commands and group time continue meanwhile. A leadership transfer neither starts nor ends
     * such a grace period, and a replica grants at most two for one deadline.
     *
     * <p>Called once per replica, on the thread that starts it. A value out of range fails the start.
     *
     * <p>A timer entry that is already appended still fires.
     *
     * @return milliseconds, from 0 (no grace period) to 3,600,000
     */
    default long timerGraceMs() {
        return 0;
    }
}
