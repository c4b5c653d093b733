package io.flotilla.chaos;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import net.jqwik.api.Shrinkable;
import net.jqwik.api.ShrinkingDistance;

/**
 * Offers jqwik the simpler forms of a failing schedule. jqwik's own lists shrink only at their ends, which leaves the
 * needless actions in the middle.
 */
record ShrinkableSchedule(Schedule value) implements Shrinkable<Schedule> {
    /** The number of pairs grows with the square of the length. */
    private static final int MAX_ACTIONS_FOR_PAIRS = 120;

    @Override
    public Stream<Shrinkable<Schedule>> shrink() {
        Stream<Schedule> shorter = Stream.concat(withoutARun(), withoutAPair())
                .map(actions -> new Schedule(value.preVote(), value.checkQuorum(), actions));
        Stream<Schedule> plainer = Stream.of(
                        new Schedule(false, value.checkQuorum(), value.actions()),
                        new Schedule(value.preVote(), false, value.actions()))
                .filter(schedule -> !schedule.equals(value));
        return Stream.concat(plainer, shorter).map(ShrinkableSchedule::new);
    }

    @Override
    public ShrinkingDistance distance() {
        return ShrinkingDistance.of(size(), (value.preVote() ? 1 : 0) + (value.checkQuorum() ? 1 : 0));
    }

    /** Long runs go first, and the last ones among them, since nothing after the failure matters. */
    private Stream<List<Action>> withoutARun() {
        return IntStream.iterate(size() / 2, length -> length > 0, length -> length / 2)
                .mapToObj(length -> IntStream.iterate(size() - length, from -> from >= 0, from -> from - length)
                        .mapToObj(from -> without(value.actions(), from, length)))
                .flatMap(Function.identity());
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
