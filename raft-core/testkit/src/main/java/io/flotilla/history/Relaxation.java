package io.flotilla.history;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Refutes a history with an over-approximation of its configurations. Beyond its width, it merges the worst ones into
 * one per state, which allows every continuation of any of them. This is a relaxed decision diagram (Bergman, Cire,
 * van Hoeve, Hooker, "Decision Diagrams for Optimization", §4). If no configuration is left, there is no order. If
 * none was merged, one that is left at the end is an order.
 */
final class Relaxation {
    private static final int POINTS = 5_000;

    private final Frontier frontier;
    private final int width;
    /** The last event to process. */
    private final int last;

    private boolean merged;
    private boolean over;

    Relaxation(Plan plan, int width) {
        this(plan, width, 0, Integer.MAX_VALUE);
    }

    /** Processes only the events from {@code first} to {@code last}, assuming any past. */
    Relaxation(Plan plan, int width, int first, int last) {
        frontier = new Frontier(plan);
        merged = first > 0;
        over = !frontier.begin(first);
        this.width = width;
        this.last = last;
    }

    /** Runs to the end, or until the budget of search nodes is used up. */
    Outcome run(long budget) {
        while (!isOver()) {
            List<Frontier.Scored> next = frontier.next(POINTS, budget);
            if (next == null) {
                return Outcome.GAVE_UP;
            }
            over = next.isEmpty() || frontier.moves().isCutShort();
            if (!over) {
                frontier.enter(fewer(next));
            } else if (!frontier.moves().isCutShort()) {
                return Outcome.NONE;
            }
        }
        return over || merged || !frontier.isAtEnd() ? Outcome.GAVE_UP : Outcome.FOUND;
    }

    /** Whether running further cannot decide anything. */
    boolean isOver() {
        return over || frontier.isAtEnd() || frontier.event() > last;
    }

    /** After {@link Outcome#NONE}: the event by which no order is left, or an earlier one. */
    int refutedBy() {
        return frontier.refutedBy();
    }

    /** Whether no configurations were merged, so that all are reachable. */
    boolean isExact() {
        return !merged;
    }

    /** The event that it could not go beyond. */
    int reached() {
        return frontier.line();
    }

    /** The order that was found, or an order of the operations before that event. */
    List<Operation> order() {
        return Trace.order(frontier.here().get(0).trace());
    }

    long explored() {
        return frontier.moves().explored();
    }

    private List<Branch> fewer(List<Frontier.Scored> next) {
        List<Branch> fewer = new ArrayList<>();
        if (next.size() > width) {
            next.sort(Comparator.comparingInt(Frontier.Scored::cost));
            merged = true;
        }
        Map<Integer, Branch> alike = new LinkedHashMap<>();
        for (Frontier.Scored each : next) {
            if (fewer.size() < width) {
                fewer.add(each.branch());
            } else {
                alike.merge(each.branch().state(), each.branch(), frontier.window()::merge);
            }
        }
        fewer.addAll(alike.values());
        return fewer;
    }
}
