package io.flotilla.raft;

import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The memberships of a log by index. The newest is in force from the moment it is appended, committed or not, and is taken back with its entry
 * (thesis §4.1). Never empty: the one in force where the log begins is always known.
 *
 * <pre>
 *   1 ─────────── 57 ────────── 803 ─ 804
 *   oldest kept   committed     joint, not committed: in force
 * </pre>
 */
final class MembershipLog {
    /** Ascending by index. An array of one for nearly every group. */
    private List<MembershipEntry> entries;

    /** Of the newest entry. It is read for every message. */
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

    /** The membership in force. */
    Membership current() {
        return current;
    }

    /** Index of the entry that made it. */
    long currentIndex() {
        return newest().index();
    }

    /** An entry with a membership was appended behind all others. */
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

    /** The log is cut from {@code index} on. @return true if that took back a membership */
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

    /** Forgets memberships that were replaced at or below {@code index}, which is committed. @return true if there were any */
    boolean forgetTo(long index) {
        int first = committedAt(index);
        if (first == 0) {
            return false;
        }
        replace(entries.subList(first, entries.size()));
        return true;
    }

    /** The newest membership that is committed when {@code commit} is. */
    MembershipEntry committed(long commit) {
        return entries.get(committedAt(commit));
    }

    /** Index of the newest membership that is committed when {@code commit} is. */
    long committedIndex(long commit) {
        return committed(commit).index();
    }

    /** Those whom the newest membership left behind, as far as older ones are still known. */
    SortedSet<Long> left() {
        SortedSet<Long> left = new TreeSet<>();
        entries.forEach(entry -> left.addAll(entry.membership().members().keySet()));
        left.removeAll(current().members().keySet());
        return left;
    }

    /** The one in force at {@code index}, which is committed; null if it was forgotten. */
    @Nullable
    MembershipEntry at(long index) {
        MembershipEntry found = committed(index);
        return found.index() <= index ? found : null;
    }

    /** True if {@code replicaId} is a voter in any membership from the last committed one on: the group may need it to lead (thesis §4.2.2). */
    boolean mayLead(long replicaId, long commit) {
        for (int i = committedAt(commit); i < entries.size(); i++) {
            if (entries.get(i).membership().isVoter(replicaId)) {
                return true;
            }
        }
        return false;
    }

    /**
     * True if the group has left {@code replicaId} behind for good. Others are heard, members or not: a replica that was away does not know yet who came
     * meanwhile, and they may need its vote. One that has no entry yet knows who invited it, and nothing of the others.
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

    /** All of them, for a log that goes on elsewhere. */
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
