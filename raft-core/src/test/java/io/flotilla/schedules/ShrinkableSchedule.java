package io.flotilla.schedules;

import io.flotilla.schedules.Action.Kind;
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
record ShrinkableSchedule(Schedule value, Run next) implements Shrinkable<Schedule> {
    /** The number of pairs would grow with the square of the length. */
    private static final int MAX_PAIR_DISTANCE = 25;

    /** The actions {@code [end - length, end)}. */
    record Run(int length, int end) {
        static Run first(int size) {
            return new Run(size / 2, size);
        }

        /** Long runs go first, and the last ones among them, since nothing after the failure matters. */
        Run following(int size) {
            return end >= 2 * length ? new Run(length, end - length) : new Run(Math.min(length, size) / 2, size);
        }
    }

    ShrinkableSchedule(Schedule value) {
        this(value, Run.first(value.actions().size()));
    }

    /** jqwik takes the first form that still fails. Its search continues with the run at which this one has ended. */
    @Override
    public Stream<Shrinkable<Schedule>> shrink() {
        Stream<Schedule> shorter = Stream.<Supplier<Stream<List<Action>>>>of(
                        this::withoutAReplica, this::withAPairMerged, this::withoutAPair)
                .flatMap(Supplier::get)
                .map(value::with);
        Stream<Schedule> plainer = value.settings().stream().map(value::without);
        return Stream.concat(
                Stream.concat(
                        withoutARun(next),
                        next.equals(Run.first(size())) ? Stream.of() : withoutARun(Run.first(size()))),
                Stream.concat(plainer, shorter).map(ShrinkableSchedule::new));
    }

    @Override
    public ShrinkingDistance distance() {
        return ShrinkingDistance.of(size(), value.settings().size());
    }

    private Stream<Shrinkable<Schedule>> withoutARun(Run first) {
        return Stream.iterate(first, run -> run.length > 0, run -> run.following(size()))
                .map(run -> new ShrinkableSchedule(
                        value.with(without(value.actions(), run.end - run.length, run.length)),
                        run.following(size() - run.length)));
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
        return IntStream.range(0, size())
                .mapToObj(second -> IntStream.range(Math.max(0, second - MAX_PAIR_DISTANCE), second)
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
