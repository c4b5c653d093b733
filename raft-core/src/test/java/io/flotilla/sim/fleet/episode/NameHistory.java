package io.flotilla.sim.fleet.episode;

import io.flotilla.fleet.names.Tenant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What the callers of one name have seen. Each answer shows its group and all its words, so the check needs no search:
 * the history is linearizable if each group's states respect real time, and the groups follow one another.
 */
final class NameHistory {
    static final long ABSENT = 0;
    /** The target of {@code destroy(name)}. */
    static final long ANY_GROUP = -1;

    /** @param words null if the call has shown only the id */
    private record Seen(
            long start, long end, long groupId, @Nullable List<String> words, boolean isWrite) {}

    /** A call that may end a group. */
    static final class Ending {
        final long start;
        final long groupId;
        long end = Long.MAX_VALUE;
        boolean succeeded;
        boolean refused;

        Ending(long start, long groupId) {
            this.start = start;
            this.groupId = groupId;
        }
    }

    final String name;
    /** The words of the commands that have failed with NOT_APPLIED. */
    final Set<String> refused = new HashSet<>();

    private final Episode episode;
    private final List<Seen> seen = new ArrayList<>();
    private final List<Ending> endings = new ArrayList<>();
    /** The words of each file that may have been restored. */
    private final List<List<String>> files = new ArrayList<>();
    /** The words with which a group must start, where a call has told. */
    private final Map<Long, List<String>> restored = new TreeMap<>();

    private long clock;

    NameHistory(Episode episode, String name) {
        this.episode = episode;
        this.name = name;
    }

    long now() {
        return ++clock;
    }

    void sawId(long start, long groupId) {
        seen.add(new Seen(start, now(), groupId, null, false));
    }

    void saw(long start, Tenant.State state, boolean isWrite) {
        seen.add(new Seen(start, now(), state.groupId(), state.words(), isWrite));
    }

    boolean hasSeen(long groupId) {
        return seen.stream().anyMatch(each -> each.groupId == groupId);
    }

    /** The last group that a caller has seen; 0 for none. */
    long lastId() {
        return seen.isEmpty() ? ABSENT : seen.get(seen.size() - 1).groupId;
    }

    Ending mayEnd(long groupId) {
        Ending ending = new Ending(now(), groupId);
        endings.add(ending);
        return ending;
    }

    void mayRestore(List<String> words) {
        files.add(words);
    }

    void onRestored(long groupId, List<String> words) {
        restored.put(groupId, words);
    }

    void check() {
        Map<Long, List<Seen>> byGroup = new TreeMap<>();
        seen.forEach(each ->
                byGroup.computeIfAbsent(each.groupId, id -> new ArrayList<>()).add(each));
        byGroup.remove(ABSENT);
        Set<String> written = new HashSet<>();
        byGroup.forEach((groupId, calls) -> {
            checkLifetime(groupId, calls);
            List<String> words = checkStates(groupId, calls);
            for (String word : words.subList(startOf(groupId, words), words.size())) {
                require(word.startsWith(name + "/"), () -> "group " + groupId + " has the foreign word " + word);
                require(written.add(word), () -> word + " is applied twice");
                require(!refused.contains(word), () -> word + " is applied, although it was refused");
            }
        });
    }

    private void checkLifetime(long groupId, List<Seen> calls) {
        long firstEnd = calls.stream().mapToLong(Seen::end).min().orElseThrow();
        long lastStart = calls.stream().mapToLong(Seen::start).max().orElseThrow();
        for (Seen other : seen) {
            if (other.groupId != groupId && other.start > firstEnd) {
                require(lastStart < other.end, () -> "group " + groupId + " serves again after " + other);
                require(
                        endings.stream()
                                .anyMatch(each -> !each.refused
                                        && each.start < other.end
                                        && (each.groupId == groupId
                                                || (each.groupId == ANY_GROUP
                                                        && (!each.succeeded || each.end > lastStart)))),
                        () -> "no call has ended group " + groupId + " before " + other);
            }
        }
        for (Ending each : endings) {
            boolean hasEnded = each.groupId == groupId || (each.groupId == ANY_GROUP && firstEnd < each.start);
            require(
                    !each.succeeded || !hasEnded || lastStart < each.end,
                    () -> "group " + groupId + " serves after a call has ended it");
        }
    }

    /** Returns the longest state. */
    private List<String> checkStates(long groupId, List<Seen> calls) {
        List<Seen> states = calls.stream().filter(each -> each.words != null).toList();
        List<String> longest = List.of();
        for (Seen later : states) {
            List<String> words = Objects.requireNonNull(later.words);
            require(
                    startsWith(words, longest) || startsWith(longest, words),
                    () -> "group " + groupId + " has two histories");
            longest = words.size() > longest.size() ? words : longest;
            for (Seen earlier : states) {
                int least = Objects.requireNonNull(earlier.words).size() + (later.isWrite ? 1 : 0);
                require(earlier.end > later.start || words.size() >= least, () -> later + " misses " + earlier);
            }
        }
        List<String> all = longest;
        require(
                states.isEmpty() || startsWith(all, restored.getOrDefault(groupId, List.of())),
                () -> "group " + groupId + " lacks the state of its file: " + all);
        return all;
    }

    /** The number of words that come from a file. */
    private int startOf(long groupId, List<String> words) {
        return (restored.containsKey(groupId) ? List.of(restored.get(groupId)) : files)
                .stream()
                        .filter(file -> startsWith(words, file))
                        .filter(file -> restored.containsKey(groupId) || !isWrittenIn(groupId, file))
                        .mapToInt(List::size)
                        .max()
                        .orElse(0);
    }

    /** Whether the last word of a file was acknowledged by this group, so that the file is a later export of it. */
    private boolean isWrittenIn(long groupId, List<String> file) {
        return seen.stream().anyMatch(each -> each.isWrite && each.groupId == groupId && file.equals(each.words));
    }

    private static boolean startsWith(List<String> words, List<String> start) {
        return words.size() >= start.size() && words.subList(0, start.size()).equals(start);
    }

    private void require(boolean holds, Supplier<String> violation) {
        episode.require(holds, () -> "name " + name + ": " + violation.get());
    }
}
