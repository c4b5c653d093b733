package io.flotilla.history;

import io.flotilla.history.Step.Kind;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;

/**
 * One linear pass over a key's events, which finds simple contradictions without a search. Its findings are certain,
 * but it may miss some.
 *
 * <p>A step <em>replaces</em> a value if the key does not hold that value right after it. A value is <em>gone</em>
 * once a replacing step has returned that was invoked after every step that can produce the value had returned.
 *
 * <ul>
 * <li>Observing a value that is gone, or not yet produced, is a contradiction.
 * <li>A failed cas constrains nothing if its expected value is gone, or if a replacing step lies within its interval.
 * <li>While only appends are pending, an earlier observation is a prefix of a later one, and of two concurrent ones,
 * one is a prefix of the other.
 * </ul>
 */
final class Sweep {
    /** The number of replacing steps that are kept. A value that all of them produce is not checked. */
    private static final int REMEMBERED = 8;

    private static final int NOTHING = -1;

    private final Plan plan;
    private final List<Step> steps;
    /** By value, the latest return among the invoked steps that produce it; -1 for none. */
    private final int[] madeUntil;
    /** The returned, certain changes with the latest invocations, latest first. */
    private final List<Step> replacing = new ArrayList<>();

    private final BitSet alwaysSatisfied = new BitSet();
    private int contradictedAt = Operation.NEVER;
    /** The longest value observed since only appends have been pending; -1 for none. */
    private int grown = NOTHING;

    private int growingSince;
    private int othersPending;

    Sweep(Plan plan, List<Step> steps) {
        this.plan = plan;
        this.steps = steps;
        madeUntil = new int[plan.states().valueCount()];
        Arrays.fill(madeUntil, -1);
        madeUntil[0] = 0; // null is the initial value
        run();
    }

    /** The first event that observes an impossible value; {@link Operation#NEVER} if none was found. */
    int contradictedAt() {
        return contradictedAt;
    }

    /** The positions of the failed cas steps that any order satisfies. */
    BitSet alwaysSatisfied() {
        return alwaysSatisfied;
    }

    private void run() {
        List<int[]> places = new ArrayList<>();
        for (int i = 0; i < steps.size(); i++) {
            places.add(new int[] {steps.get(i).callAt(), 0, i});
            if (steps.get(i).certain()) {
                places.add(new int[] {steps.get(i).returnAt(), 1, i});
            }
        }
        places.sort(Comparator.<int[]>comparingInt(place -> place[0]).thenComparingInt(place -> place[1]));
        int[] replacedAtCall = new int[steps.size()];
        int[] grownAtCall = new int[steps.size()];
        for (int[] place : places) {
            Step step = steps.get(place[2]);
            boolean returns = place[1] == 1;
            if (isReset(step)) {
                othersPending += returns ? -1 : 1;
                growingSince = place[0];
                grown = NOTHING;
            } else if (step.observes() && othersPending == 0) {
                grow(step, returns, place[2], grownAtCall);
            }
            if (!returns) {
                replacedAtCall[place[2]] = step.value() < 0 ? -1 : latestReplacing(step.value());
                for (int value : plan.makes(step)) {
                    madeUntil[value] = Math.max(madeUntil[value], step.returnAt());
                }
            } else {
                returned(step, place[2], replacedAtCall[place[2]]);
            }
        }
    }

    /** Whether a value observed after it need not extend the one before. */
    private static boolean isReset(Step step) {
        return (step.kind() == Kind.SET || step.kind() == Kind.CAS) && step.target() != StateSpace.DEAD;
    }

    private void grow(Step look, boolean returns, int place, int[] grownAtCall) {
        if (!returns) {
            grownAtCall[place] = grown;
        } else if (look.callAt() > growingSince) {
            boolean shrinks = grownAtCall[place] != NOTHING && !isBeginning(grownAtCall[place], look.value());
            boolean grows = grown == NOTHING || isBeginning(grown, look.value());
            if (shrinks || !(grows || isBeginning(look.value(), grown))) {
                contradictedAt = Math.min(contradictedAt, look.returnAt());
            }
            grown = grows ? look.value() : grown;
        }
    }

    private boolean isBeginning(int value, int ofValue) {
        return plan.states().begins(value, ofValue);
    }

    private void returned(Step step, int place, int replacedAtCall) {
        boolean gone = step.value() >= 0 && (madeUntil[step.value()] < 0 || replacedAtCall > madeUntil[step.value()]);
        if (step.observes() && gone) {
            contradictedAt = Math.min(contradictedAt, step.returnAt());
        }
        if (step.kind() == Kind.DIFFERS && (gone || latestReplacing(step.value()) > step.callAt())) {
            alwaysSatisfied.set(place);
        }
        if (step.changes()) {
            int at = replacing.size();
            while (at > 0 && replacing.get(at - 1).callAt() < step.callAt()) {
                at--;
            }
            replacing.add(at, step);
            if (replacing.size() > REMEMBERED) {
                replacing.remove(REMEMBERED);
            }
        }
    }

    /** The latest invocation among the returned steps that replace this value; -1 for none. */
    private int latestReplacing(int value) {
        for (Step step : replacing) {
            if (Arrays.stream(plan.makes(step)).noneMatch(made -> made == value)) {
                return step.callAt();
            }
        }
        return -1;
    }
}
