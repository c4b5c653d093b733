package io.flotilla.raft;

import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The memberships of a log by index. The newest takes effect when it is appended, committed or not, and is reverted if
 * its entry is truncated (thesis §4.1). Never empty: the membership at the start of the log is always known.
 *
 * <pre>
 *   1 ─────────── 57 ────────── 803 ─ 804
 *   oldest kept   committed     joint, not committed: current
 * </pre>
 */
final class MembershipLog {
    /** Ordered by index. Nearly every group has only one entry. */
    private List<MembershipEntry> entries;

    /** The membership of the newest entry, cached because every message reads it. */
    private Membership current;

    /** @param entries ascending by index, at least one */
    MembershipLog(List<MembershipEntry> entries) {
        Invariants.check(!entries.isEmpty(), "the log has no membership", 0, 0);
        replace(entries);
    }

    private void replace(List<MembershipEntry> next) {
        entries = List.copyOf(next);
        current = newest().membership();
    }

    Membership current() {
        return current;
    }

    /** The index of the current membership's entry. */
    long currentIndex() {
        return newest().index();
    }

    void append(MembershipEntry entry) {
        Invariants.check(
                entry.index() > currentIndex(),
                "a membership does not follow the one before it",
                entry.index(),
                currentIndex());
        List<MembershipEntry> more = new ArrayList<>(entries);
        more.add(entry);
        replace(more);
    }

    /** Removes the memberships from {@code index} on. Returns true if there were any. */
    boolean truncateFrom(long index) {
        if (currentIndex() < index) {
            return false;
        }
        List<MembershipEntry> kept =
                entries.stream().filter(entry -> entry.index() < index).toList();
        Invariants.check(!kept.isEmpty(), "log truncation leaves no membership", index, currentIndex());
        replace(kept);
        return true;
    }

    /**
     * Drops the memberships that were superseded at or below {@code index}, which is committed. Returns true if there
     * were any.
     */
    boolean compactTo(long index) {
        int first = committedAt(index);
        if (first == 0) {
            return false;
        }
        replace(entries.subList(first, entries.size()));
        return true;
    }

    /**
     * The last index with the application version of the oldest membership; {@code Long.MAX_VALUE} if all have that
     * version. A replay must know where the version changes, so only the compaction of the log may drop the memberships
     * on either side of a change.
     */
    long lastIndexOfFirstVersion() {
        int first = entries.get(0).membership().features().applicationVersion();
        for (MembershipEntry entry : entries) {
            if (entry.membership().features().applicationVersion() != first) {
                return entry.index() - 1;
            }
        }
        return Long.MAX_VALUE;
    }

    /** The newest membership at or below {@code commit}. */
    MembershipEntry committed(long commit) {
        return entries.get(committedAt(commit));
    }

    long committedIndex(long commit) {
        return committed(commit).index();
    }

    /** The replicas that are in a retained older membership, but not in the current one. */
    SortedSet<Long> removedMembers() {
        SortedSet<Long> left = new TreeSet<>();
        entries.forEach(entry -> left.addAll(entry.membership().members().keySet()));
        left.removeAll(current().members().keySet());
        return left;
    }

    /** The membership in effect at {@code index}, which is committed; null if it was compacted. */
    @Nullable
    MembershipEntry at(long index) {
        MembershipEntry found = committed(index);
        return found.index() <= index ? found : null;
    }

    /**
     * True if {@code replicaId} is a voter in any membership from the last committed one on: the group may need it to
     * lead (thesis §4.2.2).
     */
    boolean mayLead(long replicaId, long commit) {
        for (int i = committedAt(commit); i < entries.size(); i++) {
            if (entries.get(i).membership().isVoter(replicaId)) {
                return true;
            }
        }
        return false;
    }

    /**
     * Whether the removal of {@code replicaId} is committed. Other unknown replicas are not considered removed: they
     * may have joined while this replica was down, and may need its vote. A replica with no membership entry yet knows
     * only the leader that invited it, so it considers no replica removed.
     */
    boolean isRemoved(long replicaId, long commit) {
        int first = committedAt(commit);
        if (entries.get(first).index() == 0
                || replicaId > entries.get(first).membership().highestReplicaId()) {
            return false;
        }
        for (int i = first; i < entries.size(); i++) {
            if (entries.get(i).membership().members().containsKey(replicaId)) {
                return false;
            }
        }
        return true;
    }

    /** All retained memberships, ascending by index. */
    List<MembershipEntry> entries() {
        return entries;
    }

    private MembershipEntry newest() {
        return entries.get(entries.size() - 1);
    }

    private int committedAt(long commit) {
        int found = 0;
        for (int i = 1; i < entries.size() && entries.get(i).index() <= commit; i++) {
            found = i;
        }
        return found;
    }
}
