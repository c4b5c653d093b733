package io.flotilla.shards;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.history.Event;
import io.flotilla.history.EventType;
import io.flotilla.history.Function;
import io.flotilla.history.HistoryBuilder;
import io.flotilla.history.LinearizabilityChecker;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * The reads and appends between two quorum repairs. A repair may undo acknowledged appends, so the first read of each
 * key tells which are left. All other reads must agree, also those before and during the reconciliation.
 */
final class ListHistory {
    private final long firstProcess;
    private final Set<String> acknowledged;
    private final Set<String> undecided;
    private final Map<String, String> initial = new TreeMap<>();
    private final List<Event> events = new ArrayList<>();
    private int reads;

    /**
     * @param firstProcess calls with a lower number began before this history
     * @param acknowledged the items that were acknowledged before it
     * @param undecided the earlier items without an outcome, which may appear at any time, and are ignored
     */
    ListHistory(long firstProcess, Set<String> acknowledged, Set<String> undecided) {
        this.firstProcess = firstProcess;
        this.acknowledged = acknowledged;
        this.undecided = undecided;
    }

    static List<String> items(String list) {
        return list.isEmpty() ? List.of() : List.of(list.split("(?<=,)(?=.)", -1));
    }

    void add(long process, EventType type, Function function, String key, String value, long timeMs) {
        if (process < firstProcess) {
            return;
        }
        if (function == Function.READ && type == EventType.OK) {
            initial.computeIfAbsent(key, any -> only(value, acknowledged::contains));
            reads++;
        }
        String decided = undecided.isEmpty() ? value : only(value, item -> !undecided.contains(item));
        events.add(new Event(process, type, function, key, decided.isEmpty() ? null : decided, timeMs * 1_000_000));
    }

    /** Returns the number of reads that it has checked. */
    int check(String name) {
        HistoryBuilder history = new HistoryBuilder();
        initial.forEach((key, list) -> {
            if (!list.isEmpty()) {
                history.add(new Event(0, EventType.INVOKE, Function.APPEND, key, list, 0));
                history.add(new Event(0, EventType.OK, Function.APPEND, key, list, 0));
            }
        });
        events.forEach(history::add);
        LinearizabilityChecker.Verdict verdict = new LinearizabilityChecker().check(history.build());
        assertThat(verdict.isLinearizable())
                .as("linearizable %s: %s", name, verdict)
                .isTrue();
        return reads;
    }

    private static String only(String list, Predicate<String> wanted) {
        return items(list).stream().filter(wanted).collect(joining());
    }
}
