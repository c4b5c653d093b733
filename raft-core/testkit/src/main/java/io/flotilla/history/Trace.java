package io.flotilla.history;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The steps that led to a configuration, as a linked list that configurations share.
 *
 * @param before the earlier steps; null at the start
 * @param step the step that was placed last
 * @param overwrites whether it is a SET placed at the end, before which others may be hidden
 * @param hidden whether it was placed right before the latest SET, and not at the end
 */
record Trace(@Nullable Trace before, Step step, boolean overwrites, boolean hidden) {
    /** The operations in linearization order. */
    static List<Operation> order(@Nullable Trace last) {
        ArrayDeque<Trace> all = new ArrayDeque<>();
        for (Trace each = last; each != null; each = each.before) {
            all.push(each);
        }
        List<Operation> order = new ArrayList<>();
        int overwriting = 0;
        for (Trace each : all) {
            if (each.hidden) {
                order.add(overwriting++, each.step.operation());
            } else {
                overwriting = each.overwrites ? order.size() : overwriting;
                order.add(each.step.operation());
            }
        }
        return order;
    }
}
