package io.flotilla.server;

import static io.flotilla.server.StoredCopy.BY_LOG;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * The usable histories of one group: its logs that have diverged at a repair. Raft terms cannot order histories,
 * because the term of a repair contains a replica id. So each history is judged by the commands that the others lack.
 */
final class Histories {
    /** The usable copies of each history. */
    private final List<List<StoredCopy>> sides;
    /** The newest copy of each history. */
    private final List<StoredCopy> heads;

    Histories(List<StoredCopy> copies) {
        Map<Long, List<StoredCopy>> byHistory = new TreeMap<>();
        copies.stream()
                .filter(copy -> copy.isUsable() && copy.log().lastTerm() > 0)
                .forEach(copy -> byHistory
                        .computeIfAbsent(copy.log().history(), any -> new ArrayList<>())
                        .add(copy));
        sides = List.copyOf(byHistory.values());
        heads = sides.stream().map(side -> Collections.max(side, BY_LOG)).toList();
    }

    boolean isSplit() {
        return sides.size() > 1;
    }

    /** The newest copy of a history that has the commands of all other histories; empty if there is none. */
    Optional<StoredCopy> complete() {
        return heads.stream()
                .filter(head -> othersThan(head).stream().noneMatch(other -> other.hasWritesBeyond(head)))
                .max(BY_LOG);
    }

    /** Whether the history of this copy has commands that another lacks. */
    boolean hasOwnWrites(StoredCopy head) {
        return othersThan(head).stream().anyMatch(head::hasWritesBeyond);
    }

    /**
     * Returns the newest copy of the history of the first server in {@code preferred} that identifies one. A server
     * without a usable copy identifies the history of the servers that last ran under its cluster id.
     */
    Optional<StoredCopy> of(List<Inspection> preferred) {
        return preferred.stream()
                .flatMap(server -> only(copy -> copy.server().equals(server.server()))
                        .or(() -> only(copy -> copy.owner().lastRanAs().equals(server.lastRanAs())))
                        .stream())
                .findFirst();
    }

    /** Empty unless the group is split. */
    List<RecoveryPlan.History> describe() {
        List<RecoveryPlan.History> all = new ArrayList<>();
        for (int i = 0; isSplit() && i < sides.size(); i++) {
            StoredCopy head = heads.get(i);
            long split = othersThan(head).stream()
                    .mapToLong(head::lastSharedIndex)
                    .min()
                    .orElseThrow();
            all.add(new RecoveryPlan.History(
                    sides.get(i).stream().map(StoredCopy::server).toList(),
                    split,
                    head.log().lastIndex() - split,
                    hasOwnWrites(head)));
        }
        return all;
    }

    /** The newest copy of the history that has a {@code wanted} copy; empty unless exactly one history has one. */
    private Optional<StoredCopy> only(Predicate<StoredCopy> wanted) {
        List<List<StoredCopy>> found =
                sides.stream().filter(side -> side.stream().anyMatch(wanted)).toList();
        return found.size() == 1 ? Optional.of(Collections.max(found.get(0), BY_LOG)) : Optional.empty();
    }

    private List<StoredCopy> othersThan(StoredCopy head) {
        return heads.stream().filter(other -> !other.sharesHistory(head)).toList();
    }
}
