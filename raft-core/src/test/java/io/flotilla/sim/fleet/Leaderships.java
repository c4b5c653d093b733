package io.flotilla.sim.fleet;

import io.flotilla.sim.check.Invariant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;

/** Checks the leader callbacks and the fenced proposals of one group against the terms of its commands. */
final class Leaderships {
    /** A call of {@code onLeaderStart}, made after {@code count} commands. */
    record Start(TimedChainMachine machine, long term, long count) {}

    private final Cluster cluster;
    private final long groupId;
    private final TreeMap<Long, Start> byTerm = new TreeMap<>();
    /** By term: the position in the history at which its leadership started, unless a repair has lost that term. */
    private final TreeMap<Long, Long> startPositions = new TreeMap<>();
    /** The term of each command, by its position in the history. */
    private final Map<Long, Long> terms = new HashMap<>();
    /** The expected term of each fenced command, by id. */
    private final Map<Long, Long> expectedTerms = new HashMap<>();

    Leaderships(Cluster cluster, long groupId) {
        this.cluster = cluster;
        this.groupId = groupId;
    }

    void onStart(TimedChainMachine machine, long term) {
        long count = machine.state.count();
        require(byTerm.put(term, new Start(machine, term, count)) == null, () -> "term " + term + " starts twice");
        startPositions.put(term, count);
        require(
                terms.getOrDefault(count, 0L) < term && terms.getOrDefault(count + 1, term) >= term,
                () -> "term " + term + " starts at the wrong position " + count);
    }

    /** The last two leaderships that have started. */
    List<Start> recent() {
        return byTerm.descendingMap().values().stream().limit(2).toList();
    }

    /** The term of the command that led to a state; 0 for the initial state. */
    long termOf(ChainState state) {
        return terms.getOrDefault(state.count(), 0L);
    }

    /** Drops the commands after {@code count} and the leaderships after {@code lastTerm}, which a repair loses. */
    void truncateAfter(long count, long lastTerm) {
        terms.keySet().removeIf(position -> position > count);
        startPositions.tailMap(lastTerm, false).clear();
    }

    void onFenced(long commandId, long term) {
        expectedTerms.put(commandId, term);
    }

    void onApplied(long commandId, long term, ChainState state) {
        long count = state.count();
        terms.putIfAbsent(count, term);
        require(
                terms.getOrDefault(count, 0L) == term
                        && terms.getOrDefault(count - 1, 1L) <= term
                        && expectedTerms.getOrDefault(commandId, term) == term,
                () -> "command " + commandId + " has the wrong term " + term);
        Map.Entry<Long, Long> later = startPositions.higherEntry(term);
        require(
                later == null || later.getValue() >= count,
                () -> "command " + commandId + " of term " + term + " follows the start of a later term");
    }

    /** The terms whose tasks are running. */
    List<Long> running() {
        return byTerm.values().stream()
                .filter(start -> start.machine.leadsIn(start.term))
                .map(Start::term)
                .toList();
    }

    private void require(boolean holds, Supplier<String> violation) {
        cluster.require(holds, Invariant.LEADER_TASKS, () -> "group " + groupId + ": " + violation.get());
    }
}
