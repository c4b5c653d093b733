package io.flotilla.sim.fleet;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.ProposalResult;
import io.flotilla.sim.check.Invariant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The commands of one group in the order in which they were first applied anywhere. The state only grows, so a read is
 * linearizable if it returns a state of this history that is no older than the newest one at its start.
 */
final class History {
    private final Cluster cluster;
    private final long groupId;
    /** Begins with the group's initial state. */
    private final List<ChainState> states = new ArrayList<>();
    /** By command id: the state after it. */
    private final Map<Long, ChainState> applied = new HashMap<>();
    /** The ids of the executed commands, without timers. */
    private final NavigableMap<Long, Long> commandsByIndex = new TreeMap<>();
    /** The commands that failed with {@link Outcome#NOT_APPLIED}. */
    private final Set<Long> refused = new HashSet<>();

    /** By caller: the ids of its default proposals that have succeeded. */
    private final Map<String, NavigableSet<Long>> succeededInOrder = new HashMap<>();
    /** The most by which group time may be ahead of virtual time, given the commands so far. */
    private long maxLeadMs;

    History(Cluster cluster, long groupId, ChainState initial) {
        this.cluster = cluster;
        this.groupId = groupId;
        states.add(initial);
        maxLeadMs = initial.timeMs() - cluster.nowMs();
    }

    ChainState latest() {
        return states.get(states.size() - 1);
    }

    /** The index and id of the first command at or after {@code index}; null if there is none. */
    Map.@Nullable Entry<Long, Long> commandFrom(long index) {
        return commandsByIndex.ceilingEntry(index);
    }

    void onApplied(FleetHost host, long commandId, ChainState state) {
        if (state.count() == latest().count() + 1) {
            cluster.require(
                    !applied.containsKey(commandId),
                    Invariant.APPLIED_ONCE,
                    () -> describe(commandId) + " is applied again");
            cluster.require(
                    !refused.contains(commandId), Invariant.NO_PHANTOMS, () -> describe(commandId) + " was refused");
            cluster.require(
                    state.equals(latest().next(commandId, state.index(), state.timeMs())),
                    Invariant.STATE_MACHINE_SAFETY,
                    () -> host + " applies " + describe(commandId) + " to another state");
            checkTime(commandId, state.timeMs());
            states.add(state);
            applied.put(commandId, state);
            if (commandId > 0) {
                commandsByIndex.put(state.index(), commandId);
            }
        }
        requireKnown(state, host + " reaches");
    }

    /** A command gets its time between its proposal and its first application. Both clocks are rounded to 1 ms. */
    private void checkTime(long commandId, long timeMs) {
        long maxMs = cluster.nowMs() + maxLeadMs + 2;
        cluster.require(
                timeMs >= latest().timeMs() && timeMs <= maxMs,
                Invariant.GROUP_TIME,
                () -> describe(commandId) + " has time " + timeMs + ", outside " + latest().timeMs() + ".." + maxMs);
        Long proposedMs = cluster.proposedMs.get(commandId);
        if (proposedMs != null) {
            maxLeadMs = Math.min(maxLeadMs, timeMs - proposedMs);
        }
    }

    /** Drops the commands that a repair loses. {@code isLost} must hold for a suffix of the states. */
    void truncate(Predicate<ChainState> isLost) {
        if (states.subList(1, states.size()).removeIf(isLost)) {
            cluster.reach("writes lost in a repair");
        }
        applied.values().removeIf(isLost);
        commandsByIndex.tailMap(latest().index(), false).clear();
    }

    void requireKnown(ChainState state, String what) {
        long position = state.count() - states.get(0).count();
        cluster.require(
                position >= 0
                        && position < states.size()
                        && states.get((int) position).equals(state),
                Invariant.STATE_MACHINE_SAFETY,
                () -> what + " " + state + ", which is not in the history of group " + groupId);
    }

    void onAcknowledged(long commandId, ProposalResult result) {
        ChainState state = applied.get(commandId);
        cluster.require(
                state != null && state.count() == result.value() && state.index() == result.index(),
                Invariant.ACKNOWLEDGED_STAYS,
                () -> describe(commandId) + " has " + result + ", but led to " + state);
        cluster.require(
                Arrays.equals(result.data(), ResultData.of(cluster.settings, commandId)),
                Invariant.DETERMINISM,
                () -> describe(commandId) + " has the wrong result data: " + result);
    }

    /** Called for a default proposal that has succeeded. Command ids rise with the calls. */
    void requireCallOrder(String caller, long commandId) {
        NavigableSet<Long> own = succeededInOrder.computeIfAbsent(caller, any -> new TreeSet<>());
        own.add(commandId);
        long count = Objects.requireNonNull(applied.get(commandId)).count();
        for (Long other : Arrays.asList(own.lower(commandId), own.higher(commandId))) {
            ChainState state = other == null ? null : applied.get(other);
            cluster.require(
                    other == null || state == null || (state.count() < count) == (other < commandId),
                    Invariant.CALL_ORDER,
                    () -> describe(commandId) + " and command " + other + " of " + caller + " have changed places");
        }
    }

    void onFailed(long commandId, FlotillaException failure) {
        if (failure.outcome() != Outcome.UNKNOWN) {
            cluster.require(
                    applied.containsKey(commandId) == (failure.outcome() == Outcome.APPLIED),
                    Invariant.NO_PHANTOMS,
                    () -> describe(commandId) + " has the wrong outcome " + failure.outcome() + ": " + failure);
        }
        if (failure.outcome() == Outcome.NOT_APPLIED) {
            refused.add(commandId);
        }
    }

    void onRead(String what, ChainState atLeast, ChainState found) {
        requireKnown(found, what + " returns");
        cluster.require(
                found.count() >= atLeast.count(),
                Invariant.FRESH_READS,
                () -> what + " of group " + groupId + " returns " + found + ", but began after " + atLeast);
    }

    private String describe(long commandId) {
        return "command " + commandId + " of group " + groupId;
    }
}
