package io.flotilla.history;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A beam search for a linearization, which keeps only the best few configurations. At a dead end it backtracks to
 * before the step that could not be placed, widens the beam, and favours that step. A result is a valid order; a
 * failure proves nothing.
 */
final class Beam {
    private static final int WIDTH = 12;
    /**
     * One state gets at most the beam's width divided by this, if there are others, because configurations of one
     * state often fail together.
     */
    private static final int STATES = 4;

    private static final int MOST_WIDTH = 1_000;
    /** The events between checkpoints. */
    private static final int EACH = 25;
    /** The minimum distance of the first backtrack, in events. */
    private static final int BACK = 60;

    private static final int MOST_BACK = 2_000;
    /** The beam stays widened until it is this many events past the dead end. */
    private static final int BEYOND = 20;

    private static final int POINTS = 4;
    /** After this many backtracks without progress, it considers all moves. */
    private static final int THOROUGH = 3;

    private static final int WEIGHT = 100;
    /** After this many backtracks without progress, {@link #run} returns, so that the relaxation can run. */
    private static final int MAX_BACKTRACKS = 3;

    private final Frontier frontier;
    private final TreeMap<Integer, List<Branch>> checkpoints = new TreeMap<>();
    private int width = WIDTH;
    private int back = BACK;
    private int deadAt = -1;
    private int fruitless;
    private int reached = LinearizabilityChecker.UNKNOWN;

    @Nullable
    private Trace before;

    Beam(Plan plan) {
        frontier = new Frontier(plan);
        frontier.moves().setThorough(false);
    }

    /** Runs until it finds an order, uses up the budget of search nodes, or stops making progress. */
    Outcome run(long budget) {
        int turned = 0;
        while (!frontier.isAtEnd()) {
            if (frontier.event() % EACH == 0) {
                checkpoints.put(frontier.event(), List.copyOf(frontier.here()));
            }
            List<Frontier.Scored> next = frontier.next(POINTS * width, budget);
            if (next == null) {
                return Outcome.GAVE_UP;
            }
            if (!next.isEmpty()) {
                frontier.enter(best(next));
            } else {
                turned = frontier.event() > deadAt ? 1 : turned + 1;
                backtrack();
                if (turned > MAX_BACKTRACKS) {
                    return Outcome.GAVE_UP;
                }
            }
            if (frontier.event() > deadAt + BEYOND) {
                width = WIDTH;
                frontier.moves().setThorough(false);
            }
        }
        return Outcome.FOUND;
    }

    /** The order of the events processed so far. */
    List<Operation> order() {
        return Trace.order(frontier.here().get(0).trace());
    }

    /** The history line of the furthest dead end; {@link LinearizabilityChecker#UNKNOWN} if there was none. */
    int reached() {
        return reached;
    }

    /** The number of that event in the schedule. */
    int deadAt() {
        return deadAt;
    }

    /** An order of the history before that event. */
    List<Operation> before() {
        return Trace.order(before);
    }

    /** The search nodes visited so far. */
    long explored() {
        return frontier.moves().explored();
    }

    private List<Branch> best(List<Frontier.Scored> next) {
        List<Branch> chosen = new ArrayList<>();
        if (next.size() <= width) {
            next.forEach(each -> chosen.add(each.branch()));
            return chosen;
        }
        next.sort(Comparator.comparingInt(Frontier.Scored::cost));
        List<Branch> others = new ArrayList<>();
        Map<Integer, Integer> ofState = new HashMap<>();
        for (int i = 0; i < next.size() && chosen.size() < width; i++) {
            Branch each = next.get(i).branch();
            boolean few = ofState.merge(each.state(), 1, Integer::sum) <= width / STATES;
            (few ? chosen : others).add(each);
        }
        others.stream().limit(width - chosen.size()).forEach(chosen::add);
        return chosen;
    }

    private void backtrack() {
        int at = frontier.event();
        boolean further = at > deadAt;
        width = further ? WIDTH : Math.min(MOST_WIDTH, width + width / 2);
        back = further ? BACK : Math.min(MOST_BACK, back + back / 4);
        if (further) {
            deadAt = at;
            reached = frontier.line();
            before = frontier.here().get(0).trace();
        }
        fruitless = further ? 0 : fruitless + 1;
        frontier.moves().setThorough(fruitless >= THOROUGH);
        int call = frontier.prefer(WEIGHT);
        var checkpoint = checkpoints.floorEntry(Math.max(0, Math.min(call, at - back)));
        frontier.rewind(checkpoint.getKey(), checkpoint.getValue());
    }
}
