package io.flotilla.history;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A linearization of one key's operations, verified by a plain replay of the rules of {@link Function}. It is
 * independent of the search, and a history counts as linearizable only with an order that passes.
 */
final class Order {
    private final List<Operation> operations;
    /** The key's value after each operation. */
    private final List<@Nullable Object> values = new ArrayList<>();

    /**
     * @param all the history of the key
     * @param operations some of them, in linearization order
     * @throws IllegalStateException if a certain operation is missing, one is duplicated, real-time order is violated,
     *     or a result is wrong
     */
    Order(List<Operation> all, List<Operation> operations) {
        this.operations = List.copyOf(operations);
        Set<Operation> placed = new HashSet<>(operations);
        require(placed.size() == operations.size(), "an operation is there twice: ", operations);
        for (Operation operation : all) {
            require(!operation.isCertain() || placed.contains(operation), "missing: ", operation);
        }
        Object value = null;
        int latestCall = 0;
        for (Operation operation : operations) {
            require(operation.endedAt() > latestCall, "too late: ", operation);
            latestCall = Math.max(latestCall, operation.invokedAt());
            value = apply(operation, value);
            values.add(value);
        }
    }

    List<Operation> operations() {
        return operations;
    }

    /** The key's value after that many operations. */
    @Nullable
    Object valueAfter(int count) {
        return count == 0 ? null : values.get(count - 1);
    }

    /**
     * Completes an order with the failed cas operations that the search omitted because any order satisfies them. Each
     * is inserted between its invocation and its end, where the key holds another value.
     */
    static Order complete(List<Operation> all, List<Operation> ordered) {
        Set<Operation> placed = new HashSet<>(ordered);
        List<Operation> missing = all.stream()
                .filter(operation -> operation.isCertain() && !placed.contains(operation))
                .toList();
        if (missing.isEmpty()) {
            return new Order(all, ordered);
        }
        int[] moments =
                new int[ordered.size() + 2]; // the earliest time of each operation, with a sentinel at both ends
        List<@Nullable Object> values = new ArrayList<>();
        values.add(null);
        List<Placed> result = new ArrayList<>();
        for (int i = 0; i < ordered.size(); i++) {
            moments[i + 1] = Math.max(moments[i], ordered.get(i).invokedAt());
            values.add(apply(ordered.get(i), values.get(i)));
            result.add(new Placed(ordered.get(i), i, moments[i + 1]));
        }
        moments[ordered.size() + 1] = Operation.NEVER;
        for (Operation operation : missing) {
            result.add(place(operation, moments, values));
        }
        // An inserted operation sorts after the one that it was placed behind.
        result.sort(Comparator.comparingInt(Placed::behind)
                .thenComparingInt(each -> placed.contains(each.operation()) ? 0 : 1)
                .thenComparingInt(Placed::moment));
        return new Order(all, result.stream().map(Placed::operation).toList());
    }

    /**
     * An operation with its time, and the position that it follows. An operation of the original order has its own
     * position.
     */
    private record Placed(Operation operation, int behind, int moment) {}

    private static Placed place(Operation failed, int[] moments, List<@Nullable Object> values) {
        Event.Swap swap = (Event.Swap) Objects.requireNonNull(failed.argument());
        int behind = Arrays.binarySearch(moments, 0, values.size(), failed.invokedAt());
        behind = behind < 0 ? -behind - 2 : behind;
        while (behind > 0 && moments[behind] >= failed.invokedAt()) {
            behind--; // several may happen at one moment
        }
        for (; behind < values.size() && moments[behind] <= failed.endedAt(); behind++) {
            if (!Objects.equals(values.get(behind), swap.from())) {
                return new Placed(failed, behind - 1, Math.max(moments[behind], failed.invokedAt()));
            }
        }
        throw new IllegalStateException("the order that was found has no place for " + failed);
    }

    private static @Nullable Object apply(Operation operation, @Nullable Object value) {
        Object argument = operation.argument();
        return switch (operation.function()) {
            case READ -> {
                require(Objects.equals(value, operation.result()), "another value: ", operation);
                yield value;
            }
            case WRITE -> argument;
            case DELETE -> null;
            case APPEND -> value == null ? argument : value + String.valueOf(argument);
            case CAS -> {
                Event.Swap swap = (Event.Swap) Objects.requireNonNull(argument);
                boolean same = Objects.equals(value, swap.from());
                require(
                        !operation.isCertain() || same == (operation.end() == Operation.End.OK),
                        "another value: ",
                        operation);
                yield same && operation.end() != Operation.End.FAILED ? swap.to() : value;
            }
        };
    }

    private static void require(boolean right, String wrong, Object what) {
        if (!right) {
            throw new IllegalStateException("the order that was found does not hold: " + wrong + what);
        }
    }
}
