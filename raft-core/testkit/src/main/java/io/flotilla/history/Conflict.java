package io.flotilla.history;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds a small set of operations that contradict each other, by delta debugging (Zeller and Hildebrandt, "Simplifying
 * failure-inducing input"). It weakens operations to an unknown outcome: a read then constrains nothing, and a write
 * may happen at any time or never. If there is still no order, they were irrelevant. The rest is the result.
 *
 * <p>It first tries the operations that are most likely irrelevant: other reads, those unrelated to the value that the
 * breaking operation saw, all but the latest, and groups of equal ones. Then it tries chunks of decreasing size.
 */
final class Conflict {
    /** This many of the latest operations are tried alone first, because a contradiction seldom reaches far back. */
    private static final int FIRST_KEPT = 8;

    /** The budget of one check, in search nodes. If it runs out, an operation stays that may be irrelevant. */
    private static final long QUESTION = 2_000;
    /** The budget of all checks: about a third of a second. */
    private static final long ALL_QUESTIONS = 150_000;

    private static final int WIDTH = 50;
    /** Equal operations are tried as groups only if there are at most this many groups. */
    private static final int FEW_KINDS = 100;

    private final List<Operation> operations;
    private final Operation breaking;
    /** Whether {@link Sweep} finds the contradiction, so that {@link Growth} is not needed. */
    private final boolean few;

    private long left = ALL_QUESTIONS;

    private Conflict(List<Operation> operations, Operation breaking) {
        this.operations = new ArrayList<>(operations);
        this.breaking = breaking;
        few = Plan.of(operations).sweptAt() != Operation.NEVER;
    }

    /** Reduces operations that cannot be ordered to a few that cannot either, including {@code breaking}. */
    static List<Operation> among(List<Operation> operations, Operation breaking) {
        Conflict conflict = new Conflict(operations, breaking);
        conflict.reduce();
        return conflict.operations.stream()
                .filter(operation -> operation.isCertain() || operation.equals(breaking))
                .toList();
    }

    private void reduce() {
        if (weaken(places(operation -> true))) {
            return;
        }
        weaken(places(operation -> operation.function() == Function.READ));
        weaken(places(operation -> !isRelated(operation)));
        List<Integer> places = places(operation -> true);
        int kept = FIRST_KEPT;
        while (kept < places.size() && !weaken(places.subList(0, places.size() - kept))) {
            kept *= 2;
        }
        Map<List<Object>, List<Integer>> alike = new LinkedHashMap<>();
        for (int place : places(operation -> true)) {
            Operation each = operations.get(place);
            alike.computeIfAbsent(
                            Arrays.asList(each.function(), each.end(), each.argument(), each.result()),
                            same -> new ArrayList<>())
                    .add(place);
        }
        if (alike.size() <= FEW_KINDS) {
            alike.values().forEach(this::weaken);
        }
        int remaining = places(operation -> true).size();
        for (int size = Math.max(1, remaining / 2); size >= 1; size /= 2) {
            weaken(size);
        }
    }

    /** Whether it may have contributed to the value that the breaking operation saw. */
    private boolean isRelated(Operation operation) {
        Object met = met(breaking);
        Object brought = operation.argument() instanceof Event.Swap swap ? swap.to() : operation.argument();
        return operation.function() == Function.DELETE
                || Objects.equals(met(operation), met)
                || Objects.equals(brought, met)
                || (met instanceof String text && brought instanceof String part && text.contains(part));
    }

    private static @Nullable Object met(Operation operation) {
        return operation.argument() instanceof Event.Swap swap ? swap.from() : operation.result();
    }

    /** The positions of the matching operations that can still be weakened. */
    private List<Integer> places(Predicate<Operation> wanted) {
        List<Integer> places = new ArrayList<>();
        for (int i = 0; i < operations.size(); i++) {
            Operation each = operations.get(i);
            if (each.isCertain() && !each.equals(breaking) && wanted.test(each)) {
                places.add(i);
            }
        }
        return places;
    }

    private void weaken(int size) {
        List<Integer> places = places(operation -> true);
        for (int from = 0; from < places.size(); from += size) {
            weaken(places.subList(from, Math.min(places.size(), from + size)));
        }
    }

    /** Weakens these operations if there is still no order without them, and returns whether it did. */
    private boolean weaken(List<Integer> chosen) {
        if (left <= 0 || chosen.isEmpty()) {
            return false;
        }
        List<Operation> fewer = new ArrayList<>(operations);
        chosen.forEach(place -> fewer.set(place, fewer.get(place).unknown()));
        boolean contradict = isRefuted(fewer);
        if (contradict) {
            chosen.forEach(place -> operations.set(place, fewer.get(place)));
        }
        return contradict;
    }

    /** Whether it is proven within the budget that no order explains them. */
    private boolean isRefuted(List<Operation> some) {
        left -= some.size();
        Plan plan = Plan.of(some);
        if ((few ? plan.sweptAt() : plan.contradictedAt()) != Operation.NEVER) {
            return true;
        }
        Relaxation relaxation = new Relaxation(plan, WIDTH);
        boolean refuted = relaxation.run(Math.min(QUESTION, left)) == Outcome.NONE;
        left -= relaxation.explored();
        return refuted;
    }
}
