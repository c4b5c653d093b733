package io.flotilla.shards.repair;

import static io.flotilla.shards.repair.Reconciliation.each;
import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.flotilla.NodeHost;
import io.flotilla.Routing;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.shards.client.ShardCalls;
import io.flotilla.shards.format.Ranges;
import io.flotilla.shards.format.ShardIds;
import io.flotilla.shards.format.ShardState;
import io.flotilla.shards.machine.Step;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a {@link Reconciliation} from issuing the revisions of lost writes again.
 *
 * <p>Two restores of one backup know nothing of each other, so only the wall clock can order them. The floor grows by
 * one for each microsecond, which is faster than a group issues revisions.
 *
 * @param states those of the fenced groups
 */
record RevisionFloor(NodeHost host, ShardCalls calls, SortedMap<Long, ShardState> states) {
    private static final Logger LOG = LoggerFactory.getLogger(RevisionFloor.class);

    /** Exceeds the log indexes, even with a clock that was never set. */
    private static final long FIRST = 1L << 40;

    /** The step if the clock has not passed the previous floor. */
    private static final long STEP_WITHOUT_CLOCK = 1L << 32;

    /** In the year 2248. With any clock, revisions stay exact as JSON numbers. */
    private static final long MAX_CLOCK_MS = 1L << 43;

    /** Follows the clock if possible, because a fixed step gives two restores of one backup the same floor. */
    static long above(long highestKnown, long wallClockMs) {
        long byClock = FIRST + Math.clamp(wallClockMs, 0, MAX_CLOCK_MS) * 1_000;
        return byClock > highestKnown ? byClock : highestKnown + STEP_WITHOUT_CLOCK;
    }

    /** Returns the step of each group, with the floor where it is needed. */
    CompletableFuture<SortedMap<Long, Step.Resolve>> addTo(
            Function<Long, Step.Resolve> steps, LongSupplier wallClockMs) {
        if (states.keySet().stream().noneMatch(id -> isNeeded(id, steps.apply(id)))) {
            return each(states.keySet(), id -> completedFuture(steps.apply(id)));
        }
        return each(states.keySet(), this::lastRevision).thenCompose(last -> {
            long floor = above(Collections.max(last.values()), wallClockMs.getAsLong());
            return each(states.keySet(), id -> add(id, steps.apply(id), floor));
        });
    }

    /** Whether the group wins keys that may have had revisions which it does not know. */
    private boolean isNeeded(long group, Step.Resolve step) {
        ShardState state = requireNonNull(states.get(group));
        if (step.added().sizeOf(Ranges.IN) > 0) {
            boolean isNewService = group == ShardIds.MAP_GROUP + 1
                    && state.repairs == 0
                    && state.givenRevision == 0
                    && step.added().sizeOf(Ranges.IN) == Ranges.END;
            return !isNewService;
        } else if (!state.isReconciled()) {
            return step.kept().sizeOf(Ranges.IN) > 0;
        }
        // The target of keys in transit may have served them, and lost that since.
        ShardState target = states.get(state.peer);
        return step.kept().with(state.owned.of(Ranges.IN), Ranges.NONE).sizeOf(Ranges.IN) > 0
                && (target == null || target.repairs > 0);
    }

    /** A state has no log index, so this repeats the fence, which changes nothing. */
    private CompletableFuture<Long> lastRevision(long group) {
        ShardState state = requireNonNull(states.get(group));
        return host.propose(group, new Step.Fence(state.move).encode(), calls.timeout(), Routing.FORWARD)
                .thenApply(result -> result.index() + state.revisionOffset);
    }

    private CompletableFuture<Step.Resolve> add(long group, Step.Resolve step, long floor) {
        if (!isNeeded(group, step)) {
            return completedFuture(step);
        }
        // After a repair, the group has one member, and needs the other hosts for its copies.
        PlacementConfig config = host.placement().cached();
        List<String> hosts = config == null
                ? List.of()
                : config.hosts().entrySet().stream()
                        .filter(each -> !each.getValue().leaving())
                        .map(Map.Entry::getKey)
                        .toList();
        return host.hooks().excludeLastRelease(group, hosts, calls.timeout()).thenApply(excluded -> {
            if (!excluded) {
                LOG.warn(
                        "group {} can issue the revisions of lost writes again, because a host runs"
                                + " release 0.13, or allows a rollback to it",
                        group);
            }
            return excluded ? step.withRevision(floor) : step;
        });
    }
}
