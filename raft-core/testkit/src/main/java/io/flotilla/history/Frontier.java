package io.flotilla.history;

import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Steps through a key's events, and keeps the configurations that they can lead to. A step is placed only when it
 * returns, together with the steps that it needs, which keeps the configurations few ("just-in-time linearization",
 * Lowe, "Testing for linearizability", §5). If there are too many, {@link Beam} keeps a subset, and {@link Relaxation}
 * merges them.
 */
final class Frontier {
    /** The weight of {@link Window#cost}, relative to {@link Lookahead#tightness}. */
    private static final int MEANS = 10;

    private final Plan plan;
    private final List<Step> steps;
    private final StateSpace states;
    private final Schedule schedule;
    private final Window window;
    private final Moves moves;
    private final Lookahead outlook;
    /**
     * By step, the penalty while it is unplaced. It is halved if the state can become the value that the step needs.
     */
    private final Map<Integer, Integer> wanted = new LinkedHashMap<>();

    private List<Branch> here = new ArrayList<>();
    private int event;
    private int refutedBy;
    private int missed;
    /** Whether {@link Lookahead} predicted the last dead end, as opposed to a failed placement. */
    private boolean foreseen;

    /**
     * A configuration with its heuristic cost.
     *
     * @param cost lower is better
     */
    record Scored(Branch branch, int cost) {}

    Frontier(Plan plan) {
        this.plan = plan;
        steps = plan.steps();
        states = plan.states();
        schedule = new Schedule(steps);
        window = new Window(steps, schedule);
        moves = new Moves(plan, schedule, window);
        outlook = new Lookahead(plan, schedule, window);
        here.add(window.beginning());
    }

    Window window() {
        return window;
    }

    Moves moves() {
        return moves;
    }

    boolean isAtEnd() {
        return event == schedule.eventCount();
    }

    /** The next event's number. */
    int event() {
        return event;
    }

    /** The next event's number in the history. */
    int line() {
        return lineOf(event);
    }

    private int lineOf(int which) {
        Step step = steps.get(schedule.stepAt(which));
        return schedule.isReturn(which) ? step.returnAt() : step.callAt();
    }

    List<Branch> here() {
        return here;
    }

    /**
     * The history line by which all dropped configurations are refuted: the steps that they miss have returned by
     * then.
     */
    int refutedBy() {
        return refutedBy;
    }

    /**
     * The viable configurations after the next event; null if the budget runs out.
     *
     * @param limit the search nodes for one configuration
     * @param budget the limit on all search nodes so far
     */
    @Nullable
    List<Scored> next(int limit, long budget) {
        int step = schedule.stepAt(event);
        DominanceSet best = new DominanceSet(window);
        if (!schedule.isReturn(event)) {
            window.begin(step);
            here.forEach(each -> best.add(steps.get(step).changes() ? each : moves.settled(each)));
        } else {
            window.returning(step);
            missed = step;
            foreseen = false;
            List<Branch> found = new ArrayList<>();
            for (Branch each : here) {
                if (window.isDone(each, step)) {
                    found.add(each);
                }
                if (!window.isUsed(each, step)) {
                    moves.place(each, step, limit, found::add);
                }
                if (moves.explored() > budget) {
                    return null;
                }
            }
            window.end(step);
            refutedBy = Math.max(refutedBy, steps.get(step).returnAt());
            int slot = schedule.slot(step);
            found.forEach(each -> best.add(moves.settled(each.without(slot))));
        }
        return hopeful(best.all());
    }

    /** Advances to the next event with these configurations. */
    void enter(List<Branch> chosen) {
        here = chosen;
        event++;
    }

    /** Rewinds so that event {@code to} is the next one. */
    void rewind(int to, List<Branch> branches) {
        window.clear();
        for (event = 0; event < to; event++) {
            int step = schedule.stepAt(event);
            if (schedule.isReturn(event)) {
                window.returning(step);
                window.end(step);
            } else {
                window.begin(step);
            }
        }
        here = branches;
    }

    /**
     * Starts at that event, with configurations that cover every possible past. Returns false if there may be too
     * many.
     */
    boolean begin(int at) {
        rewind(at, List.of(window.beginning()));
        if (at > 0) {
            here = new ArrayList<>();
            MidHistoryStart.of(plan, window).forEach(each -> here.add(moves.settled(each)));
        }
        return !here.isEmpty();
    }

    /**
     * Penalizes configurations in which the step that has just failed is unplaced. Returns the latest event to
     * backtrack to: before that step's invocation, and before the last use of a step that could supply what it lacks.
     */
    int prefer(int weight) {
        wanted.merge(missed, weight, Integer::sum);
        int back = Math.min(line(), 1 + steps.get(missed).callAt());
        if (foreseen) {
            Set<Step> suppliers = Collections.newSetFromMap(new IdentityHashMap<>());
            suppliers.addAll(outlook.suppliers());
            for (Branch each : here) {
                back = Math.min(back, latestUse(each.trace(), suppliers));
            }
        }
        return eventBefore(back);
    }

    /** When the last of these steps was placed: at the earliest return among it and the steps placed after it. */
    private static int latestUse(@Nullable Trace last, Set<Step> suppliers) {
        int until = Integer.MAX_VALUE;
        for (Trace each = last; each != null; each = each.before()) {
            until = Math.min(until, each.step().returnAt());
            if (suppliers.contains(each.step())) {
                return until;
            }
        }
        return Integer.MAX_VALUE;
    }

    /** The last event before that history line, at most the current one. */
    private int eventBefore(int line) {
        int last = event;
        while (last > 0 && lineOf(last) >= line) {
            last--;
        }
        return last;
    }

    private List<Scored> hopeful(List<Branch> branches) {
        List<Scored> hopeful = new ArrayList<>();
        for (Branch each : branches) {
            int tightness = schedule.isReturn(event) ? outlook.tightness(each, event) : 0;
            if (tightness >= 0) {
                hopeful.add(new Scored(each, MEANS * window.cost(each) + tightness + weight(each)));
            } else {
                missed = outlook.missed();
                foreseen = true;
                refutedBy = Math.max(refutedBy, steps.get(missed).returnAt());
            }
        }
        return hopeful;
    }

    private int weight(Branch here) {
        int weight = 0;
        for (Map.Entry<Integer, Integer> each : wanted.entrySet()) {
            Step step = steps.get(each.getKey());
            boolean begun = step.callAt() <= window.now();
            if (step.returnAt() > window.now() && !(begun && window.isDone(here, each.getKey()))) {
                boolean near = step.value() >= 0 && states.canBecome(here.state(), step.value());
                weight += near ? each.getValue() / 2 : each.getValue();
            }
        }
        return weight;
    }
}
