package io.flotilla.engine.flow;

import java.util.Comparator;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.TreeMap;

/**
 * Waiters in the order that gives each group the same number of bytes (self-clocked fair queueing). A small message so
 * passes the large ones of other groups, and each group's messages keep their order. Not thread safe.
 */
final class FairQueue {
    private record Entry(long finish, long arrival, long groupId, Waiter waiter) {}

    private final PriorityQueue<Entry> entries =
            new PriorityQueue<>(1, Comparator.comparingLong(Entry::finish).thenComparingLong(Entry::arrival));
    /** For each group that waits, the value of {@link #served} at which its last message is due. */
    private final Map<Long, Long> lastFinish = new TreeMap<>();
    /** The bytes that a group would have sent if it had always waited. */
    private long served;

    private long arrivals;

    boolean isEmpty() {
        return entries.isEmpty();
    }

    int size() {
        return entries.size();
    }

    void add(long groupId, long bytes, Waiter waiter) {
        long finish = lastFinish.getOrDefault(groupId, served) + Math.max(1, bytes);
        lastFinish.put(groupId, finish);
        entries.add(new Entry(finish, arrivals++, groupId, waiter));
    }

    Waiter remove() {
        Entry first = entries.remove();
        served = first.finish;
        lastFinish.remove(first.groupId, first.finish);
        return first.waiter;
    }

    void removeObsolete() {
        if (entries.removeIf(entry -> entry.waiter.isObsolete())) {
            lastFinish.clear();
            entries.forEach(entry -> lastFinish.merge(entry.groupId, entry.finish, Math::max));
        }
    }
}
