package io.flotilla.replica;

import io.flotilla.request.ReadRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Predicate;

/** Reads with a known read index, which wait until that index is applied. Owned by the step worker. */
final class IndexedReads {
    private final TreeMap<Long, List<ReadRequest>> byIndex = new TreeMap<>();
    private int count;

    void add(long index, ReadRequest read) {
        byIndex.computeIfAbsent(index, key -> new ArrayList<>(1)).add(read);
        count++;
    }

    int count() {
        return count;
    }

    /** Removes and returns the reads whose index is at most {@code applied}. */
    List<ReadRequest> take(long applied) {
        if (count == 0 || byIndex.firstKey() > applied) {
            return List.of();
        }
        List<ReadRequest> taken = byIndex.pollFirstEntry().getValue();
        while (!byIndex.isEmpty() && byIndex.firstKey() <= applied) {
            taken.addAll(byIndex.pollFirstEntry().getValue());
        }
        count -= taken.size();
        return taken;
    }

    /** The earliest deadline of the waiting reads; {@code Long.MAX_VALUE} if no read waits. */
    long nextDeadlineNs() {
        long next = Long.MAX_VALUE;
        for (List<ReadRequest> reads : byIndex.values()) {
            next = Math.min(next, PendingReads.earliestDeadlineNs(reads));
        }
        return next;
    }

    /** Moves the reads whose deadline has passed to {@code late}. */
    void expire(long nowNs, List<ReadRequest> late) {
        takeIf(read -> read.deadlineNs() - nowNs <= 0, late);
    }

    void takeIf(Predicate<ReadRequest> condition, List<ReadRequest> into) {
        int before = into.size();
        byIndex.values().forEach(reads -> reads.removeIf(read -> condition.test(read) && into.add(read)));
        byIndex.values().removeIf(List::isEmpty);
        count -= into.size() - before;
    }
}
