package io.flotilla.statemachine.managed;

import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.LeaderAware;
import io.flotilla.statemachine.TimedStateMachine;
import org.jspecify.annotations.Nullable;

/** Calls the optional interfaces of a state machine under the lock that its adapter holds for updates. */
final class OptionalCalls implements LeaderAware, TimedStateMachine {
    /** A call of the state machine that may throw {@code E}. */
    interface Call<E extends Exception> {
        long run() throws E;
    }

    /** Runs a call under the adapter's lock. Throws {@link IllegalStateException} if the state machine is closed. */
    interface Guard {
        <E extends Exception> long run(Call<E> call) throws E;
    }

    private final Object machine;
    private final Guard guard;
    /** The term of the leadership that has started and not stopped; 0 for none. Guarded by the adapter's lock. */
    private long leaderTerm;

    private OptionalCalls(Object machine, Guard guard) {
        this.machine = machine;
        this.guard = guard;
    }

    /** Returns null if the state machine implements no optional interface. */
    static @Nullable OptionalCalls of(Object machine, Guard guard) {
        return machine instanceof LeaderAware || machine instanceof TimedStateMachine
                ? new OptionalCalls(machine, guard)
                : null;
    }

    /**
     * Calls {@code onLeaderStop} if a leadership has not ended yet, then closes the state machine. The caller holds the
     * adapter's lock.
     */
    static void close(@Nullable OptionalCalls calls, AutoCloseable machine) throws Exception {
        try {
            if (calls != null) {
                calls.stopLeading();
            }
        } finally {
            machine.close();
        }
    }

    @Override
    public void onLeaderStart(long term) throws Exception {
        guard.run(() -> {
            leaderTerm = term;
            ((LeaderAware) machine).onLeaderStart(term);
            return 0;
        });
    }

    @Override
    public void onLeaderStop(long term) throws Exception {
        guard.run(() -> {
            stopLeading();
            return 0;
        });
    }

    private void stopLeading() throws Exception {
        long term = leaderTerm;
        if (term != 0) {
            leaderTerm = 0;
            ((LeaderAware) machine).onLeaderStop(term);
        }
    }

    @Override
    public long lastTimeMs() {
        return guard.run(((TimedStateMachine) machine)::lastTimeMs);
    }

    @Override
    public long nextDeadlineMs() {
        return guard.run(((TimedStateMachine) machine)::nextDeadlineMs);
    }

    @Override
    public void onTimer(Command timer) throws Exception {
        guard.run(() -> {
            ((TimedStateMachine) machine).onTimer(timer);
            return 0;
        });
    }

    @Override
    public boolean startsTimeAutomatically() {
        return ((TimedStateMachine) machine).startsTimeAutomatically();
    }

    @Override
    public long timerGraceMs() {
        return ((TimedStateMachine) machine).timerGraceMs();
    }
}
