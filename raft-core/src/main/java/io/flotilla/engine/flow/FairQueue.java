package io.flotilla.engine.flow;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Waiters in the order that gives each group the same number of bytes (self-clocked fair queueing). A small message so
 * passes the large ones of other groups, and each group's messages keep their order. A dropped waiter does not count
 * against its group's share. Not thread safe.
 */
final class FairQueue {
    private record Entry(long bytes, long arrival, Waiter waiter) {}

    /** The waiters of one group, of which the first has waited since {@link #served} was {@code start}. */
    private record Turn(long groupId, long start, ArrayDeque<Entry> entries) {
        long finish() {
            return start + entries.element().bytes;
        }

        long arrival() {
            return entries.element().arrival;
        }
    }

    private final PriorityQueue<Turn> turns =
            new PriorityQueue<>(1, Comparator.comparingLong(Turn::finish).thenComparingLong(Turn::arrival));
    private final Map<Long, ArrayDeque<Entry>> byGroup = new TreeMap<>();
    /** The bytes that a group would have sent if it had always waited. */
    private long served;

    private long arrivals;
    private int size;

    boolean isEmpty() {
        return size == 0;
    }

    int size() {
        return size;
    }

    void add(long groupId, long bytes, Waiter waiter) {
        ArrayDeque<Entry> entries = byGroup.computeIfAbsent(groupId, unused -> new ArrayDeque<>(1));
        entries.add(new Entry(Math.max(1, bytes), arrivals++, waiter));
        size++;
        if (entries.size() == 1) {
            turns.add(new Turn(groupId, served, entries));
        }
    }

    long nextBytes() {
        return turns.element().entries.element().bytes;
    }

    /** Removes the next waiter. If it is obsolete, it is dropped, and the result is null. */
    @Nullable
    Waiter remove() {
        Turn turn = turns.remove();
        long finish = turn.finish();
        Waiter waiter = turn.entries.remove().waiter;
        size--;
        if (waiter.isObsolete()) {
            requeue(turn);
            waiter.onDropped();
            return null;
        }
        served = Math.max(served, finish);
        requeue(new Turn(turn.groupId, served, turn.entries));
        return waiter;
    }

    void removeObsolete() {
        List<Waiter> dropped = new ArrayList<>();
        List<Turn> all = new ArrayList<>(turns);
        turns.clear();
        for (Turn turn : all) {
            turn.entries.removeIf(entry -> entry.waiter.isObsolete() && dropped.add(entry.waiter));
            requeue(turn);
        }
        size -= dropped.size();
        dropped.forEach(Waiter::onDropped);
    }

    private void requeue(Turn turn) {
        if (turn.entries.isEmpty()) {
            byGroup.remove(turn.groupId);
        } else {
            turns.add(turn);
        }
    }
}
