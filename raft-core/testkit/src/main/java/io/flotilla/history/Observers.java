package io.flotilla.history;

import io.flotilla.history.Step.Kind;
import java.util.Arrays;
import java.util.List;

/**
 * Tracks the values that observers still need. A pure observer is placed as soon as the state satisfies it, and a
 * state that no observer needs becomes {@link StateSpace#DEAD}.
 */
final class Observers {
    private static final int UNKNOWN = -1;
    /** If a state can become more values than this, they are assumed to be needed. */
    private static final int MANY_VALUES = 64;

    private final List<Step> steps;
    private final StateSpace states;
    private final Schedule schedule;
    private final Window window;
    /** By value, the latest invocation of one of its observers; 0 for none. */
    private final int[] latestByValue;
    /** By state, the latest of those over all values that it can become. */
    private int[] latestByState = new int[0];

    Observers(Plan plan, Schedule schedule, Window window) {
        steps = plan.steps();
        states = plan.states();
        this.schedule = schedule;
        this.window = window;
        latestByValue = new int[states.valueCount()];
        for (Step step : steps) {
            if (step.value() >= 0) {
                latestByValue[step.value()] = Math.max(latestByValue[step.value()], step.callAt());
            }
        }
    }

    /**
     * Places the pure observers that the configuration's state satisfies.
     *
     * @param hidden true for a state right before the SET at {@code boundary}, which only steps invoked by then can
     *     observe
     */
    @SuppressWarnings("ReferenceEquality") // identity is meant
    Branch settle(Branch here, boolean hidden) {
        int state = here.state();
        int boundary = here.boundary();
        long[] used = here.used();
        long[] all = used;
        Trace last = here.trace();
        int exact = states.exact(state);
        int until = hidden ? boundary : Integer.MAX_VALUE;
        boolean watched = !hidden && latest(state) > window.now();
        for (int i = 0; i < window.observerCount(); i++) {
            Step look = steps.get(window.observer(i));
            int slot = schedule.slot(window.observer(i));
            if (look.callAt() >= until || (all[slot / Long.SIZE] & (1L << slot)) != 0) {
                continue;
            }
            if (finds(look, exact)) {
                all = all == used ? used.clone() : all;
                all[slot / Long.SIZE] |= 1L << slot;
                last = new Trace(last, look, false, hidden);
            } else {
                watched = watched || states.canBecome(state, look.value());
            }
        }
        return new Branch(watched ? state : StateSpace.DEAD, boundary, all, here.free(), last);
    }

    /** Whether a pending step that was invoked before {@code until} needs a value that the state is or can become. */
    boolean isOfUse(Branch here, int until) {
        for (int i = 0; here.state() != StateSpace.DEAD && i < window.observerCount(); i++) {
            Step step = steps.get(window.observer(i));
            if (step.callAt() < until
                    && step.kind() != Kind.DIFFERS
                    && !window.isUsed(here, window.observer(i))
                    && states.canBecome(here.state(), step.value())) {
                return true;
            }
        }
        return false;
    }

    /**
     * Whether appending that text can lead from this state to a value that an observer needs. That is a pending one
     * invoked before {@code until} or, if {@code later}, a future one. A pending cas that the state can satisfy always
     * counts, because it leads elsewhere.
     */
    boolean isAwaited(Branch here, int text, int until, boolean later) {
        int state = here.state();
        if (state == StateSpace.DEAD) {
            return false;
        }
        for (int i = 0; i < window.observerCount(); i++) {
            Step step = steps.get(window.observer(i));
            if (step.callAt() < until
                    && !window.isUsed(here, window.observer(i))
                    && states.canBecome(state, step.value())
                    && (step.kind() == Kind.CAS || states.adds(state, step.value(), text))) {
                return true;
            }
        }
        if (!later || until != Integer.MAX_VALUE || latest(state) <= window.now()) {
            return false;
        }
        if (states.high(state) - states.low(state) > MANY_VALUES) {
            return true;
        }
        for (int value = states.low(state); value < states.high(state); value++) {
            if (latestByValue[value] > window.now() && states.adds(state, value, text)) {
                return true;
            }
        }
        return false;
    }

    private static boolean finds(Step look, int value) {
        return look.kind() == Kind.READ ? look.value() == value : look.kind() == Kind.DIFFERS && look.value() != value;
    }

    private int latest(int state) {
        if (state >= latestByState.length) {
            int before = latestByState.length;
            latestByState = Arrays.copyOf(latestByState, Math.max(64, 2 * state));
            Arrays.fill(latestByState, before, latestByState.length, UNKNOWN);
        }
        if (latestByState[state] == UNKNOWN) {
            int latest = 0;
            for (int i = states.low(state); i < states.high(state); i++) {
                latest = Math.max(latest, latestByValue[i]);
            }
            latestByState[state] = latest;
        }
        return latestByState[state];
    }
}
