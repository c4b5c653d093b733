package io.flotilla.history;

import io.flotilla.history.Step.Kind;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Enumerates the ways to place a returning step that is not yet placed. It goes either at the end of the order, after
 * pending steps that produce the state it needs, or is hidden right before the latest SET, which overwrites its
 * effect. Steps that it does not need stay unplaced.
 *
 * <p>Why that is complete: take any valid order, and cut the unplaced steps before the returning one into segments at
 * each SET.
 *
 * <ul>
 * <li>A segment that starts with a SET and is followed by another can be hidden later as a whole, when its first step
 * returns ({@link #hideWith}). Its steps were invoked before the SET that follows it.
 * <li>So can a single SET or APPEND right before a SET ({@link #hide}). That covers the rest of the current segment
 * after its last observer. So a SET may follow only at once, or right after an observer ({@code stop}).
 * <li>Steps with the same effect are interchangeable. The one that returns first is chosen, but one that can still be
 * hidden later yields to one that cannot ({@link #choices}).
 * </ul>
 *
 * <p>A failed cas is an observer too, and can detect a change that no other step sees. If there is one ({@link
 * #refusals}), the search also visits states that no read or cas expects.
 */
final class Moves {
    private static final int NO_STEP = -1;
    private static final int ANY_TIME = Integer.MAX_VALUE;
    /** With this many pending steps, a search node counts twice. */
    private static final int CROWD = 64;

    private final List<Step> steps;
    private final StateSpace states;
    private final Schedule schedule;
    private final Window window;
    private final Observers watch;
    private final boolean anyRefusals;
    /**
     * False to skip rarely needed moves: those that only a failed cas needs, and those for observers that are not
     * invoked yet.
     */
    private boolean thorough;

    private boolean refusals;
    /**
     * The values from which the goal's value can be reached: that value, and the expected values of pending cas steps
     * that lead to it.
     */
    private int[] ends = new int[4];

    private int endCount;

    /** The step to place. */
    private int goal = NO_STEP;

    private Step must;
    private Branch from;
    private Consumer<Branch> found = each -> {};
    private int looked;
    private long explored;
    private boolean cutShort;

    /** The queue of the breadth-first search. */
    private final ArrayDeque<Point> points = new ArrayDeque<>();

    private final Map<Integer, DominanceSet> seen = new HashMap<>();

    /**
     * A search node.
     *
     * @param stop whether its last step is an observer
     * @param begun whether a SET was placed on the path
     * @param hidden whether the path is a segment to be hidden
     */
    private record Point(Branch here, boolean stop, boolean begun, boolean hidden) {
        int kind() {
            return (stop ? 1 : 0) + (begun ? 2 : 0) + (hidden ? 4 : 0);
        }
    }

    Moves(Plan plan, Schedule schedule, Window window) {
        steps = plan.steps();
        states = plan.states();
        this.schedule = schedule;
        this.window = window;
        watch = new Observers(plan, schedule, window);
        anyRefusals = steps.stream().anyMatch(step -> step.kind() == Kind.DIFFERS);
        thorough = true;
        refusals = anyRefusals;
        from = window.beginning();
        must = new Step(
                new Operation(0, Function.READ, "", null, Operation.End.OK, null, 0, 0), Kind.READ, 0, -1, 0, 0, true);
    }

    /** Selects all moves, or only the common ones. */
    void setThorough(boolean all) {
        thorough = all;
        refusals = all && anyRefusals;
    }

    /** The search nodes visited so far. */
    long explored() {
        return explored;
    }

    /** Whether a search hit its limit, so that moves may be missing. */
    boolean isCutShort() {
        return cutShort;
    }

    /** Places the observers that the current state satisfies. Call after an invocation or a return. */
    Branch settled(Branch here) {
        return watch.settle(here, false);
    }

    /** Finds the ways to place a step, visiting at most {@code limit} search nodes. */
    void place(Branch here, int step, int limit, Consumer<Branch> into) {
        goal = step;
        must = steps.get(step);
        from = here;
        found = into;
        looked = 0;
        points.clear();
        seen.clear();
        findEnds();
        if (must.callAt() < here.boundary()) {
            placeHidden();
        }
        points.add(new Point(here, true, false, false));
        while (!points.isEmpty()) {
            if (looked++ >= limit) {
                cutShort = true;
                break;
            }
            Point point = points.remove();
            if (point.hidden) {
                lookHidden(point);
            } else {
                look(point);
            }
        }
        explored += (long) looked * (1 + window.count() / CROWD);
    }

    private void findEnds() {
        endCount = 0;
        if (must.kind() != Kind.READ && must.kind() != Kind.CAS) {
            return;
        }
        addEnd(must.value());
        for (int before = 0; before < endCount; ) {
            before = endCount;
            for (int i = 0; i < window.observerCount(); i++) {
                Step each = steps.get(window.observer(i));
                if (each.kind() == Kind.CAS
                        && !window.isUsed(from, window.observer(i))
                        && isBeforeAnEnd(each.target())) {
                    addEnd(each.value());
                }
            }
        }
    }

    private void addEnd(int value) {
        for (int i = 0; i < endCount; i++) {
            if (ends[i] == value) {
                return;
            }
        }
        ends = endCount == ends.length ? Arrays.copyOf(ends, 2 * endCount) : ends;
        ends[endCount++] = value;
    }

    private boolean isBeforeAnEnd(int state) {
        for (int i = 0; i < endCount; i++) {
            if (states.canBecome(state, ends[i])) {
                return true;
            }
        }
        return false;
    }

    private void placeHidden() {
        switch (must.kind()) {
            case SET, APPEND -> {
                found.accept(hide(goal));
                hideWith();
            }
            case READ, CAS -> hideWith();
            case DIFFERS -> {
                hideBefore();
                hideWith();
            }
        }
    }

    /** Starts new segments to be hidden right before the latest SET. */
    private void hideWith() {
        int[] starts = must.kind() == Kind.SET ? new int[] {goal} : choices(from, Kind.SET, from.boundary(), false);
        for (int step : starts) {
            Branch next = take(from, step, true);
            go(new Point(next, isLookedAt(from, next, step), true, true));
        }
    }

    /** Hides a change that satisfies a failed cas. */
    private void hideBefore() {
        for (int i = 0; i < window.count(); i++) {
            int step = window.step(i);
            Step each = steps.get(step);
            boolean differs = each.kind() == Kind.APPEND
                    || (each.kind() == Kind.SET && states.exact(each.target()) != must.value());
            if (differs && each.callAt() < from.boundary() && !window.isUsed(from, step)) {
                found.accept(hide(step));
            }
        }
    }

    private void lookHidden(Point point) {
        Branch here = point.here;
        boolean placed = window.isUsed(here, goal);
        if (point.stop && placed) {
            found.accept(new Branch(from.state(), from.boundary(), here.used(), from.free(), here.trace()));
        }
        if (!placed || watch.isOfUse(here, from.boundary())) {
            extend(point, Kind.APPEND, from.boundary());
            extend(point, Kind.CAS, from.boundary());
        }
    }

    private void look(Point point) {
        Branch here = point.here;
        if (window.isUsed(here, goal)) {
            found.accept(here); // the goal is an observer, and is satisfied
            return;
        }
        switch (must.kind()) {
            case CAS -> {
                if (states.exact(here.state()) == must.value()) {
                    found.accept(take(here, goal, false));
                }
            }
            case APPEND -> append(point);
            case SET -> {
                if (point.stop) {
                    found.accept(take(here, goal, false));
                }
            }
            case READ, DIFFERS -> {
                // another step must come first
            }
        }
        if (point.stop && !point.begun && must.kind() != Kind.SET) {
            extend(point, Kind.SET, ANY_TIME);
        }
        extend(point, Kind.APPEND, ANY_TIME);
        extend(point, Kind.CAS, ANY_TIME);
    }

    private void append(Point point) {
        Branch next = take(point.here, goal, false);
        boolean seeable = next.state() != StateSpace.DEAD || isLookedAt(point.here, next, goal);
        if (seeable || refusals || (point.stop && must.callAt() >= point.here.boundary())) {
            found.accept(next);
        }
        if (seeable && refusals) {
            for (int other : choices(point.here, Kind.APPEND, ANY_TIME, !point.begun)) {
                Branch dead = take(point.here, other, false);
                if (dead.state() == StateSpace.DEAD) {
                    found.accept(take(dead, goal, false)); // only this order leads to a dead state
                }
            }
        }
    }

    private void extend(Point point, Kind kind, int until) {
        for (int step : choices(point.here, kind, until, !point.begun)) {
            looked++;
            Branch next = take(point.here, step, point.hidden);
            boolean stop = isLookedAt(point.here, next, step);
            boolean begun = point.begun || kind == Kind.SET;
            go(new Point(next, stop, begun, point.hidden));
        }
    }

    private void go(Point point) {
        if (isWorth(point)
                && seen.computeIfAbsent(point.kind(), kind -> new DominanceSet(window))
                        .add(point.here)) {
            points.add(point);
        }
    }

    /** Whether the step is a certain cas, or has satisfied an observer. */
    private boolean isLookedAt(Branch before, Branch after, int step) {
        return (steps.get(step).kind() == Kind.CAS && steps.get(step).certain())
                || !Arrays.equals(before.usedAnd(schedule.slot(step)), after.used());
    }

    /**
     * Whether the node is worth expanding: it may still lead to placing the goal, or its segment is or can be
     * observed.
     */
    private boolean isWorth(Point point) {
        Branch here = point.here;
        if (window.isUsed(here, goal)) {
            return !point.hidden || point.stop || watch.isOfUse(here, from.boundary());
        }
        if (point.stop && !point.begun) {
            return true;
        }
        boolean leads = switch (must.kind()) {
            case READ, CAS -> isBeforeAnEnd(here.state());
            case APPEND ->
                (refusals && !point.hidden && (point.stop || here.state() != StateSpace.DEAD || isSwapped(here)))
                        || watch.isAwaited(here, must.target(), point.hidden ? from.boundary() : ANY_TIME, thorough);
            case SET -> false;
            case DIFFERS -> true;
        };
        return leads || (!point.begun && watch.isOfUse(here, ANY_TIME));
    }

    private static boolean isSwapped(Branch here) {
        return here.trace() != null && here.trace().step().kind() == Kind.CAS;
    }

    /**
     * The placeable steps of that kind, one for each effect. With {@code apart}, also one that cannot be hidden later.
     */
    private int[] choices(Branch here, Kind kind, int until, boolean apart) {
        int[] chosen = new int[8];
        int count = 0;
        for (int i = 0; i < window.count(); i++) {
            int step = window.step(i);
            Step each = steps.get(step);
            if (each.kind() != kind
                    || (step == goal && until == ANY_TIME)
                    || each.callAt() >= until
                    || window.isUsed(here, step)
                    || (kind == Kind.CAS && each.value() != states.exact(here.state()))
                    || (kind == Kind.APPEND && !refusals && after(here, step) == StateSpace.DEAD)) {
                continue;
            }
            boolean better = true;
            for (int j = 0; j < count && better; j++) {
                Step other = steps.get(chosen[j]);
                if (other.target() == each.target() && other.value() == each.value()) {
                    better = !isBetter(chosen[j], step, here, apart);
                    if (better && isBetter(step, chosen[j], here, apart)) {
                        chosen[j--] = chosen[--count];
                    }
                }
            }
            if (better) {
                chosen = count == chosen.length ? Arrays.copyOf(chosen, 2 * count) : chosen;
                chosen[count++] = step;
            }
        }
        return Arrays.copyOf(chosen, count);
    }

    /** Of two steps with the same effect, whether the second is better left for later. */
    private boolean isBetter(int first, int second, Branch here, boolean apart) {
        Step a = steps.get(first);
        Step b = steps.get(second);
        if (a.certain() != b.certain()) {
            return a.certain();
        }
        if (!a.certain()) {
            return a.callAt() >= b.callAt(); // an earlier invocation leaves more places to hide it
        }
        if (window.isDone(here, first) && !window.isDone(here, second)) {
            return false; // the second has to be placed, the first does not
        }
        boolean inTime = !apart || b.callAt() < here.boundary() || a.callAt() >= here.boundary();
        return inTime && a.returnAt() <= b.returnAt();
    }

    private int after(Branch here, int step) {
        Step each = steps.get(step);
        return each.kind() == Kind.APPEND ? states.append(here.state(), each.target()) : each.target();
    }

    private Branch take(Branch here, int step, boolean hidden) {
        Step each = steps.get(step);
        boolean overwrites = each.kind() == Kind.SET && !hidden;
        Trace trace = new Trace(here.trace(), each, overwrites, hidden);
        int boundary = overwrites ? window.now() : here.boundary();
        return watch.settle(
                new Branch(after(here, step), boundary, here.usedAnd(schedule.slot(step)), here.free(), trace), hidden);
    }

    /** Hides a step right before the latest SET, together with the failed cas steps that it satisfies. */
    private Branch hide(int step) {
        Step each = steps.get(step);
        long[] used = from.usedAnd(schedule.slot(step));
        @Nullable Trace trace = new Trace(from.trace(), each, false, true);
        for (int i = 0; anyRefusals && i < window.count(); i++) {
            Step look = steps.get(window.step(i));
            if (look.kind() == Kind.DIFFERS
                    && look.callAt() < from.boundary()
                    && !window.isUsed(from, window.step(i))
                    && (each.kind() == Kind.APPEND || look.value() != states.exact(each.target()))) {
                int slot = schedule.slot(window.step(i));
                used[slot / Long.SIZE] |= 1L << slot;
                trace = new Trace(trace, look, false, true);
            }
        }
        return new Branch(from.state(), from.boundary(), used, from.free(), trace);
    }
}
