package io.flotilla.chaos;

import io.flotilla.chaos.Action.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import net.jqwik.api.Shrinkable;
import net.jqwik.api.ShrinkingDistance;
import org.jspecify.annotations.Nullable;

/**
 * Offers jqwik the simpler forms of a failing schedule. jqwik's own lists shrink only at their ends, which leaves the
 * needless actions in the middle.
 */
record ShrinkableSchedule(Schedule value) implements Shrinkable<Schedule> {
    /** The number of pairs grows with the square of the length. */
    private static final int MAX_ACTIONS_FOR_PAIRS = 120;

    @Override
    public Stream<Shrinkable<Schedule>> shrink() {
        Stream<Schedule> shorter = Stream.<Supplier<Stream<List<Action>>>>of(
                        this::withoutARun, this::withoutAReplica, this::withAPairMerged, this::withoutAPair)
                .flatMap(Supplier::get)
                .map(value::with);
        return Stream.concat(value.settings().stream().map(value::without), shorter)
                .map(ShrinkableSchedule::new);
    }

    @Override
    public ShrinkingDistance distance() {
        return ShrinkingDistance.of(size(), value.settings().size());
    }

    /** Long runs go first, and the last ones among them, since nothing after the failure matters. */
    private Stream<List<Action>> withoutARun() {
        return IntStream.iterate(size() / 2, length -> length > 0, length -> length / 2)
                .mapToObj(length -> IntStream.iterate(size() - length, from -> from >= 0, from -> from - length)
                        .mapToObj(from -> without(value.actions(), from, length)))
                .flatMap(Function.identity());
    }

    /** Omits all that one replica does and receives. */
    private Stream<List<Action>> withoutAReplica() {
        return IntStream.rangeClosed(1, Schedule.MAX_REPLICAS)
                .mapToObj(id -> value.actions().stream()
                        .filter(action -> !involves(action, id))
                        .toList())
                .filter(rest -> rest.size() < size());
    }

    private static boolean involves(Action action, int id) {
        return switch (action.kind().actor) {
            case RECEIVER -> action.replica() == id || action.argument() == id;
            case REPLICA -> action.replica() == id;
            case LEADER, GROUP -> false;
        };
    }

    /** Replaces two actions on one link or disk with one that handles all of its messages or writes. */
    private Stream<List<Action>> withAPairMerged() {
        return IntStream.range(0, size()).boxed().flatMap(second -> {
            Action later = value.actions().get(second);
            Kind merged = mergedKind(later);
            int first = second - 1;
            while (first >= 0 && !isOnSamePart(value.actions().get(first), later)) {
                first--;
            }
            if (merged == null || first < 0) {
                return Stream.empty();
            }
            List<Action> changed = new ArrayList<>(value.actions());
            changed.set(second, new Action(merged, later.replica(), later.argument()));
            return Stream.of(without(changed, first, 1));
        });
    }

    private static boolean isOnSamePart(Action one, Action other) {
        return mergedKind(one) != null
                && one.kind().actor == other.kind().actor
                && one.replica() == other.replica()
                && one.argument() == other.argument();
    }

    private static @Nullable Kind mergedKind(Action action) {
        return switch (action.kind()) {
            case DELIVER, DELIVER_ALL, DELIVER_NEWEST -> Kind.DELIVER_ALL;
            case DROP, DISCONNECT -> Kind.DISCONNECT;
            case SYNC, SYNC_ALL -> Kind.SYNC_ALL;
            default -> null;
        };
    }

    /** Some actions can only go together, such as a duplicate and its delivery. */
    private Stream<List<Action>> withoutAPair() {
        return IntStream.range(0, size() <= MAX_ACTIONS_FOR_PAIRS ? size() : 0)
                .mapToObj(second -> IntStream.range(0, second)
                        .mapToObj(first -> without(without(value.actions(), second, 1), first, 1)))
                .flatMap(Function.identity());
    }

    private int size() {
        return value.actions().size();
    }

    private static List<Action> without(List<Action> actions, int from, int length) {
        List<Action> rest = new ArrayList<>(actions);
        rest.subList(from, from + length).clear();
        return rest;
    }
}
