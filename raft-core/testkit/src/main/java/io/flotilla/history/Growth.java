package io.flotilla.history;

import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Refutes an append-only key by counting characters. An observed value has each character at most as often as the
 * appends invoked before the observer returned, and at least as often as those that returned before it was invoked.
 * Writes of values that nobody observes are allowed, because no observed value can follow one.
 */
final class Growth {
    private final StateSpace states;
    private final Map<Character, Integer> places = new HashMap<>();
    /**
     * By event and character, the counts from appends that were invoked earlier, and from those that returned earlier.
     */
    private final int[][] begun;

    private final int[][] returned;

    private Growth(List<Step> steps, StateSpace states) {
        this.states = states;
        int events = 0;
        for (Step step : steps) {
            String text = step.kind() == Step.Kind.APPEND ? states.appended(step.target()) : seen(step);
            for (int i = 0; text != null && i < text.length(); i++) {
                places.putIfAbsent(text.charAt(i), places.size());
            }
            events = Math.max(events, step.certain() ? step.returnAt() : step.callAt());
        }
        begun = new int[events + 2][places.size()];
        returned = new int[events + 2][places.size()];
        for (Step step : steps) {
            if (step.kind() == Step.Kind.APPEND) {
                int[] brought = count(states.appended(step.target()));
                add(brought, begun[step.callAt() + 1]);
                if (step.certain()) {
                    add(brought, returned[step.returnAt() + 1]);
                }
            }
        }
        for (int i = 1; i < begun.length; i++) {
            add(begun[i - 1], begun[i]);
            add(returned[i - 1], returned[i]);
        }
    }

    /** The event at which the counts refute the history; {@link Operation#NEVER} if they do not. */
    static int contradictedAt(List<Step> steps, StateSpace states) {
        boolean grows = steps.stream()
                .allMatch(
                        step -> step.kind() == Step.Kind.APPEND || !step.changes() || step.target() == StateSpace.DEAD);
        if (!grows) {
            return Operation.NEVER;
        }
        Growth growth = new Growth(steps, states);
        return steps.stream()
                .filter(step -> !growth.allows(step))
                .mapToInt(Step::returnAt)
                .min()
                .orElse(Operation.NEVER);
    }

    private boolean allows(Step look) {
        String seen = seen(look);
        int[] count = seen == null ? new int[0] : count(seen);
        for (int place = 0; place < count.length; place++) {
            if (count[place] > begun[look.returnAt()][place] || count[place] < returned[look.callAt()][place]) {
                return false;
            }
        }
        return true;
    }

    /** The value that an observer saw; null for other steps. */
    private @Nullable String seen(Step step) {
        if (!step.observes()) {
            return null;
        }
        return step.value() == 0 ? "" : String.valueOf(states.value(step.value()));
    }

    private int[] count(String text) {
        int[] count = new int[places.size()];
        for (int i = 0; i < text.length(); i++) {
            count[places.getOrDefault(text.charAt(i), 0)]++;
        }
        return count;
    }

    private static void add(int[] some, int[] to) {
        Arrays.setAll(to, i -> to[i] + some[i]);
    }
}
