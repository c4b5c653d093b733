package io.flotilla.history;

import io.flotilla.history.Step.Kind;
import java.util.List;

/**
 * The pending steps at one event, which are those that may be placed. It also defines dominance between configurations
 * at that event.
 */
final class Window {
    private final List<Step> steps;
    private final Schedule schedule;
    private final int[] open;
    private int openCount;
    /** The pending observers. */
    private final int[] observers;

    private int observerCount;
    private int now;

    /** Bit sets by slot: pure observers, optional steps, certain cas steps, and other certain changes. */
    private final long[] looks;

    private final long[] optional;
    private final long[] swaps;
    private final long[] changes;
    private final int[] stepOfSlot;

    Window(List<Step> steps, Schedule schedule) {
        this.steps = steps;
        this.schedule = schedule;
        int words = schedule.slotCount() / Long.SIZE + 1;
        open = new int[schedule.slotCount()];
        observers = new int[schedule.slotCount()];
        looks = new long[words];
        optional = new long[words];
        swaps = new long[words];
        changes = new long[words];
        stepOfSlot = new int[schedule.slotCount()];
    }

    Branch beginning() {
        return new Branch(StateSpace.NULL, 0, new long[looks.length], new long[looks.length], null);
    }

    void clear() {
        openCount = 0;
        observerCount = 0;
        now = 0;
        for (long[] kind : new long[][] {looks, optional, swaps, changes}) {
            java.util.Arrays.fill(kind, 0);
        }
    }

    void begin(int step) {
        open[openCount++] = step;
        if (steps.get(step).value() >= 0) {
            observers[observerCount++] = step;
        }
        now = steps.get(step).callAt();
        stepOfSlot[schedule.slot(step)] = step;
        kind(step)[schedule.slot(step) / Long.SIZE] |= 1L << schedule.slot(step);
    }

    /** The step returns and must be placed now. It stays pending until {@link #end}. */
    void returning(int step) {
        now = steps.get(step).returnAt();
    }

    void end(int step) {
        kind(step)[schedule.slot(step) / Long.SIZE] &= ~(1L << schedule.slot(step));
        openCount = without(step, open, openCount);
        if (steps.get(step).value() >= 0) {
            observerCount = without(step, observers, observerCount);
        }
    }

    /** The history line of the current event. */
    int now() {
        return now;
    }

    int count() {
        return openCount;
    }

    /** The pending step at this position, in invocation order. */
    int step(int place) {
        return open[place];
    }

    int observerCount() {
        return observerCount;
    }

    int observer(int place) {
        return observers[place];
    }

    boolean isDone(Branch here, int step) {
        return here.isDone(schedule.slot(step));
    }

    boolean isUsed(Branch here, int step) {
        return here.isUsed(schedule.slot(step));
    }

    /** A hash of the state and the placed certain cas steps. Configurations that differ in it are not compared. */
    int swapsHash(Branch here) {
        int hash = here.state();
        for (int i = 0; i < swaps.length; i++) {
            hash = 31 * hash + Long.hashCode(here.used()[i] & swaps[i]);
        }
        return hash;
    }

    /**
     * Whether every continuation of {@code b} also works, with small changes, for {@code a} in the same state. That
     * holds if {@code a} has no more observers left to place and no fewer optional steps left, and its extra unplaced
     * changes can be hidden before the latest SET.
     */
    boolean dominates(Branch a, Branch b) {
        if (a.boundary() < b.boundary() && isHiddenLess(a.boundary(), b)) {
            return false;
        }
        for (int i = 0; i < looks.length; i++) {
            long more = a.used()[i] & ~b.used()[i];
            long less = (b.used()[i] | b.free()[i]) & ~a.used()[i] & ~a.free()[i];
            if (((more | less) & swaps[i]) != 0
                    || (more & (optional[i] | changes[i])) != 0
                    || (less & looks[i]) != 0
                    || anyTooLateToHide(less & changes[i], i, a.boundary())) {
                return false;
            }
        }
        return true;
    }

    /**
     * Merges two configurations of one state into one that allows the continuations of both. The steps in which they
     * differ become free.
     */
    Branch merge(Branch a, Branch b) {
        long[] used = new long[looks.length];
        long[] free = new long[looks.length];
        for (int i = 0; i < used.length; i++) {
            long both = a.used()[i] & b.used()[i];
            used[i] = both | ((a.used()[i] | b.used()[i]) & looks[i]);
            free[i] = (a.used()[i] | b.used()[i] | a.free()[i] | b.free()[i]) & ~used[i] & ~optional[i];
        }
        return new Branch(a.state(), Math.max(a.boundary(), b.boundary()), used, free, null);
    }

    /** A configuration that allows the continuations of every one in that state. */
    Branch any(int state) {
        long[] used = looks.clone();
        long[] free = new long[looks.length];
        for (int i = 0; i < free.length; i++) {
            free[i] = swaps[i] | changes[i];
        }
        return new Branch(state, now, used, free, null);
    }

    /**
     * A heuristic cost for choosing among configurations. It is lower with fewer changes used and more observers
     * placed.
     */
    int cost(Branch here) {
        int cost = 0;
        for (int i = 0; i < looks.length; i++) {
            long used = here.used()[i];
            cost += 3 * Long.bitCount(used & optional[i]) + Long.bitCount(used & (changes[i] | swaps[i]));
            cost -= 4 * Long.bitCount(used & looks[i]);
        }
        return cost;
    }

    private static int without(int step, int[] all, int count) {
        int at = 0;
        while (all[at] != step) {
            at++;
        }
        System.arraycopy(all, at + 1, all, at, count - 1 - at);
        return count - 1;
    }

    private long[] kind(int step) {
        Step each = steps.get(step);
        if (!each.certain()) {
            return optional;
        }
        return !each.changes() ? looks : each.kind() == Kind.CAS ? swaps : changes;
    }

    /** Whether one of these steps was invoked too late to be hidden. */
    private boolean anyTooLateToHide(long slots, int word, int boundary) {
        for (long left = slots; left != 0; left &= left - 1) {
            int slot = word * Long.SIZE + Long.numberOfTrailingZeros(left);
            if (steps.get(stepOfSlot[slot]).callAt() >= boundary) {
                return true;
            }
        }
        return false;
    }

    /** Whether an unplaced step of {@code b} can be hidden with its boundary, but not with this earlier one. */
    private boolean isHiddenLess(int boundary, Branch b) {
        for (int i = 0; i < openCount; i++) {
            int call = steps.get(open[i]).callAt();
            if (call >= boundary && call < b.boundary() && !isUsed(b, open[i])) {
                return true;
            }
        }
        return false;
    }
}
