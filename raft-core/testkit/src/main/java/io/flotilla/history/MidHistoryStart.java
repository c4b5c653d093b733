package io.flotilla.history;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Start configurations for the middle of a history, which cover every possible past. They let a late contradiction be
 * refuted without processing the early events.
 *
 * <p>In each of them, every pending step is free, and may also be hidden before the latest SET. They differ only in
 * their state. That state can be observed only until the first SET that is invoked later has returned. So the states
 * needed are: the values of the unreturned observers that are invoked before then, all prefixes of those values, null,
 * and {@link StateSpace#DEAD} for all others. No observer needs one of the others, and a failed cas cannot tell them
 * apart.
 */
final class MidHistoryStart {
    private MidHistoryStart() {}

    /**
     * The configurations before the next event. Empty if no certain SET is invoked later, because there may then be
     * too many.
     */
    static List<Branch> of(Plan plan, Window window) {
        StateSpace states = plan.states();
        int now = window.now();
        int overwritten = Operation.NEVER;
        for (Step step : plan.steps()) {
            if (step.kind() == Step.Kind.SET && step.certain() && step.callAt() > now) {
                overwritten = Math.min(overwritten, step.returnAt());
            }
        }
        List<Branch> all = new ArrayList<>();
        if (overwritten == Operation.NEVER) {
            return all;
        }
        Set<Integer> nodes = new LinkedHashSet<>(List.of(StateSpace.DEAD, StateSpace.NULL));
        for (Step step : plan.steps()) {
            if (step.value() > 0 && step.callAt() < overwritten && step.returnAt() > now) {
                Object value = states.value(step.value());
                nodes.add(states.node(value));
                for (int i = plan.appends() ? String.valueOf(value).length() - 1 : 0; i > 0; i--) {
                    nodes.add(states.node(String.valueOf(value).substring(0, i)));
                }
            }
        }
        nodes.forEach(node -> all.add(window.any(node)));
        return all;
    }
}
