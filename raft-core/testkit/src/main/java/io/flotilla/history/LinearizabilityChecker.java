package io.flotilla.history;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Checks whether a history is linearizable. Each key is checked separately, because linearizability is local (Herlihy
 * and Wing, "Linearizability", theorem 1). Thread safe. A check runs on the caller's thread, and can take long on
 * adversarial histories, because the problem is NP-complete.
 */
public final class LinearizabilityChecker {

    /** For an event number in a {@link KeyVerdict} that is not known. */
    static final int UNKNOWN = -1;

    /** The width of the first attempt, which decides the easy histories. */
    private static final int FIRST_WIDTH = 300;

    private static final long FIRST_TURN = 30_000;

    /** The search nodes of the first round after that attempt. Each later round has a quarter more. */
    private static final long TURN = 80_000;
    /** The search nodes of the beam's first round. It stops earlier if it makes no progress. */
    private static final long BEAM_FIRST = 250_000;

    private static final int RELAXED_WIDTH = 4;
    /** A relaxation that fails to refute is repeated with this many times the width. */
    private static final int WIDER = 4;
    /** A relaxation starts this many events before the beam's dead end, and half as many more on each retry. */
    private static final int BACK = 100;
    /** It ends this many events after the dead end. */
    private static final int AFTER = 250;

    /**
     * The result of a check.
     *
     * @param explanation of the first key that is not linearizable; null if none was found
     * @param undecided the number of keys for which the budget was too small
     * @param explored the search nodes visited
     */
    public record Verdict(@Nullable Explanation explanation, int undecided, long explored) {
        /** Whether every key is known to be linearizable. */
        public boolean isLinearizable() {
            return explanation == null && undecided == 0;
        }
    }

    /**
     * The result for one key.
     *
     * @param order a linearization; null if none was found
     * @param decided false if one may exist although none was found
     * @param refutedBy an event by which no order is left; {@link #UNKNOWN} if none is known
     * @param orderedTo the first event that {@code before} does not explain; {@link #UNKNOWN} if there is no such
     *     order
     * @param before an order of the history before that event
     * @param explored the search nodes visited
     */
    record KeyVerdict(
            @Nullable Order order,
            boolean decided,
            int refutedBy,
            int orderedTo,
            List<Operation> before,
            long explored) {
        boolean isLinearizable() {
            return order != null;
        }
    }

    /** Checks key by key, in the order of their first operations, and stops at the first that is not linearizable. */
    public Verdict check(History history) {
        return check(history, Long.MAX_VALUE);
    }

    /** As {@link #check(History)}, but gives up on a key after {@code budget} search nodes. */
    public Verdict check(History history, long budget) {
        int undecided = 0;
        long explored = 0;
        for (Map.Entry<Object, List<Operation>> key : history.byKey().entrySet()) {
            KeyVerdict verdict = check(key.getValue(), budget);
            explored += verdict.explored();
            if (!verdict.decided()) {
                undecided++;
            } else if (!verdict.isLinearizable()) {
                return new Verdict(Explanation.of(key.getKey(), key.getValue(), verdict), undecided, explored);
            }
        }
        return new Verdict(null, undecided, explored);
    }

    /**
     * Checks one key's operations, given in invocation order. If a first attempt does not decide, two searches
     * alternate with growing budgets: {@link Beam} looks for an order, and {@link Relaxation} tries to refute.
     */
    static KeyVerdict check(List<Operation> operations, long budget) {
        Plan plan = Plan.of(operations);
        Relaxation all = new Relaxation(plan, FIRST_WIDTH);
        Outcome first = all.run(Math.min(FIRST_TURN, budget));
        long explored = all.explored();
        if (first != Outcome.GAVE_UP) {
            return first == Outcome.FOUND ? found(operations, all.order(), explored) : refuted(all, explored);
        }
        int contradictedAt = plan.contradictedAt();
        if (contradictedAt != Operation.NEVER) {
            return new KeyVerdict(null, true, contradictedAt, UNKNOWN, List.of(), explored);
        }
        Beam beam = new Beam(plan);
        int width = RELAXED_WIDTH;
        int back = BACK;
        @Nullable Relaxation relaxed = null;
        for (long turn = TURN; explored < budget && (turn == TURN || turn / 4 < budget); turn += turn / 4) {
            explored -= beam.explored();
            long more = turn == TURN ? BEAM_FIRST : turn;
            Outcome outcome = beam.run(beam.explored() + Math.min(more, budget - explored - beam.explored()));
            explored += beam.explored();
            if (outcome == Outcome.FOUND) {
                return found(operations, beam.order(), explored);
            }
            if (relaxed == null || relaxed.isOver()) {
                relaxed = relaxation(plan, width, beam.deadAt(), back);
                width *= WIDER;
                back += back / 2;
            }
            explored -= relaxed.explored();
            outcome = relaxed.run(relaxed.explored() + Math.min(turn, budget - explored - relaxed.explored()));
            explored += relaxed.explored();
            if (outcome == Outcome.NONE) {
                return refuted(relaxed, explored);
            }
        }
        return new KeyVerdict(null, false, UNKNOWN, beam.reached(), beam.before(), explored);
    }

    /**
     * A relaxation of the events around the beam's dead end. It covers all events if that is near the start, or if it
     * cannot start there.
     */
    private static Relaxation relaxation(Plan plan, int width, int dead, int back) {
        Relaxation around =
                new Relaxation(plan, width, Math.max(0, dead - back), dead > back ? dead + AFTER : Integer.MAX_VALUE);
        return around.isOver() ? new Relaxation(plan, width) : around;
    }

    private static KeyVerdict refuted(Relaxation by, long explored) {
        return by.isExact()
                ? new KeyVerdict(null, true, by.refutedBy(), by.reached(), by.order(), explored)
                : new KeyVerdict(null, true, by.refutedBy(), UNKNOWN, List.of(), explored);
    }

    private static KeyVerdict found(List<Operation> operations, List<Operation> order, long explored) {
        return new KeyVerdict(Order.complete(operations, order), true, UNKNOWN, UNKNOWN, List.of(), explored);
    }
}
