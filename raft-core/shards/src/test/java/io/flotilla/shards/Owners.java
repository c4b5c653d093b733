package io.flotilla.shards;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.shards.format.Envelope;
import io.flotilla.shards.format.Ranges;
import io.flotilla.shards.format.ShardState;
import io.flotilla.statemachine.Command;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Follows the newest committed state of each group, and checks that no hash is served by two. */
final class Owners {
    private record Newest(int repairs, long index, Ranges served, Ranges held) {}

    private final Map<Long, Newest> newest = new TreeMap<>();
    /** What each group has held since {@link #mark}. */
    private final Map<Long, Ranges> heldSinceMark = new TreeMap<>();

    private final List<String> violations = new ArrayList<>();

    /** Whether a group that was repaired since {@link #mark} still held hashes when it stopped. */
    boolean hasRepairedAHolder;

    void onStep(long group, Command command, ShardState state) {
        int repairs = Envelope.repairsOf(command.term());
        Newest last = newest.get(group);
        if (last != null && (repairs < last.repairs || (repairs == last.repairs && command.index() <= last.index))) {
            return;
        }
        Ranges served = state.reconciledRepairs == repairs ? state.owned : Ranges.EMPTY;
        newest.put(group, new Newest(repairs, command.index(), served, state.held()));
        heldSinceMark.merge(group, state.held(), (old, now) -> old.with(now.of(Ranges.IN), Ranges.IN));
        newest.forEach((other, its) -> {
            long apart = served.with(its.served.of(Ranges.IN), Ranges.NONE).sizeOf(Ranges.IN);
            if (other != group && apart != served.sizeOf(Ranges.IN)) {
                violations.add("groups " + group + " and " + other + " serve the same hashes");
            }
        });
    }

    /** A repaired group serves nothing until its next step says so. */
    void onRepair(long group, int repairs) {
        Newest last = newest.put(group, new Newest(repairs, 0, Ranges.EMPTY, Ranges.EMPTY));
        hasRepairedAHolder |= last != null && last.held.sizeOf(Ranges.IN) > 0;
    }

    Ranges servedBy(long group) {
        Newest state = newest.get(group);
        return state == null ? Ranges.EMPTY : state.served;
    }

    void mark() {
        hasRepairedAHolder = false;
        heldSinceMark.clear();
        newest.forEach((group, its) -> heldSinceMark.put(group, its.held));
    }

    boolean hasHeldSinceMark(long group, long hash) {
        return heldSinceMark.getOrDefault(group, Ranges.EMPTY).at(hash) == Ranges.IN;
    }

    void check() {
        assertThat(violations).as("one owner").isEmpty();
    }
}
