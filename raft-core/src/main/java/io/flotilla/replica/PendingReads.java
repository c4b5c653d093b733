package io.flotilla.replica;

import io.flotilla.request.ReadRequest;
import io.flotilla.request.Request;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.Predicate;

/**
 * The linearizable reads of one replica. Reads that arrive in one iteration form a batch with one read id. A batch
 * waits for its read index, and then until that index is applied. Owned by the step worker.
 *
 * <p>A ReadIndex request may be lost, so it is repeated with a new id. Ids rise, and the response to any id that was
 * issued after a batch arrived is valid for that batch.
 */
final class PendingReads {
    private static final class Batch {
        final List<ReadRequest> reads;
        /** The ids of the batch's first and latest ReadIndex request. */
        final long firstId;

        long lastId;
        long askedAtNs;
        /** The read index; -1 until it is known. */
        long index = -1;

        Batch(long readId, List<ReadRequest> reads, long askedAtNs) {
            this.firstId = readId;
            this.lastId = readId;
            this.reads = reads;
            this.askedAtNs = askedAtNs;
        }

        boolean isOverdue(long askedBeforeNs) {
            return index < 0 && askedAtNs - askedBeforeNs < 0;
        }
    }

    private ArrayList<ReadRequest> unissued = new ArrayList<>(0);
    private final ArrayDeque<Batch> issued = new ArrayDeque<>(2);
    private long lastReadId;
    private int count;

    /** @param firstReadId ids start above this value, which must differ from the ids of earlier runs of the replica */
    PendingReads(long firstReadId) {
        lastReadId = firstReadId;
    }

    void add(ReadRequest read) {
        count++;
        unissued.add(read);
    }

    boolean hasUnissued() {
        return !unissued.isEmpty();
    }

    /** The number of reads without a read id. */
    int unissuedCount() {
        return unissued.size();
    }

    int count() {
        return count;
    }

    boolean isEmpty() {
        return unissued.isEmpty() && issued.isEmpty();
    }

    /** Forms a batch of the new reads, and returns its read id. */
    long issueBatch(long nowNs) {
        Batch batch = new Batch(++lastReadId, unissued, nowNs);
        unissued = new ArrayList<>(Math.min(unissued.size(), 64));
        issued.addLast(batch);
        return batch.lastId;
    }

    /** Returns a new readId for a ReadIndex request that is tracked elsewhere. */
    long nextId() {
        return ++lastReadId;
    }

    /** Called when the protocol has confirmed the read index for {@code readId}. */
    void onIndex(long readId, long index) {
        for (Batch batch : issued) {
            if (batch.firstId <= readId && batch.index < 0) {
                batch.index = index;
            }
        }
    }

    /** Removes the reads whose latest ReadIndex request, {@code readId}, was dropped by the protocol. */
    List<ReadRequest> drop(long readId) {
        List<ReadRequest> dropped = new ArrayList<>(0);
        for (Iterator<Batch> all = issued.iterator(); all.hasNext(); ) {
            Batch batch = all.next();
            if (batch.lastId == readId && batch.index < 0) {
                all.remove();
                count -= batch.reads.size();
                dropped.addAll(batch.reads);
            }
        }
        return dropped;
    }

    /** Removes the reads whose index is at most {@code applied}. Read indexes never fall from one batch to the next. */
    List<ReadRequest> take(long applied) {
        List<ReadRequest> taken = List.of();
        for (Batch first = issued.peekFirst();
                first != null && first.index >= 0 && first.index <= applied;
                first = issued.peekFirst()) {
            issued.removeFirst();
            count -= first.reads.size();
            if (taken.isEmpty()) {
                taken = first.reads; // usually there is one batch, and nothing to copy
            } else {
                taken.addAll(first.reads);
            }
        }
        return taken;
    }

    /** Whether {@link #retry} would find a batch. */
    boolean isOverdue(long askedBeforeNs) {
        for (Batch batch : issued) {
            if (batch.isOverdue(askedBeforeNs)) {
                return true;
            }
        }
        return false;
    }

    /**
     * Finds the batches that were sent before {@code askedBeforeNs} and still have no index.
     *
     * @return the new read id with which to repeat them; 0 if there are none
     */
    long retry(long askedBeforeNs, long nowNs) {
        long readId = 0;
        for (Batch batch : issued) {
            if (batch.isOverdue(askedBeforeNs)) {
                readId = readId == 0 ? ++lastReadId : readId;
                batch.lastId = readId;
                batch.askedAtNs = nowNs;
            }
        }
        return readId;
    }

    /** The earliest deadline of the waiting reads; {@code Long.MAX_VALUE} if no read waits. */
    long nextDeadlineNs() {
        long next = earliestDeadlineNs(unissued);
        for (Batch batch : issued) {
            next = Math.min(next, earliestDeadlineNs(batch.reads));
        }
        return next;
    }

    /** The earliest deadline of the requests; {@code Long.MAX_VALUE} if there are none. */
    static long earliestDeadlineNs(List<? extends Request> requests) {
        long earliest = Long.MAX_VALUE;
        for (Request request : requests) {
            earliest = Math.min(earliest, request.deadlineNs());
        }
        return earliest;
    }

    /** Moves the reads whose deadline has passed to {@code into}. */
    void expire(long nowNs, List<ReadRequest> into) {
        takeIf(read -> read.deadlineNs() - nowNs <= 0, into);
    }

    void takeIf(Predicate<ReadRequest> condition, List<ReadRequest> into) {
        takeIf(unissued, condition, into);
        for (Iterator<Batch> all = issued.iterator(); all.hasNext(); ) {
            Batch batch = all.next();
            takeIf(batch.reads, condition, into);
            if (batch.reads.isEmpty()) {
                all.remove();
            }
        }
    }

    List<ReadRequest> takeAll() {
        List<ReadRequest> all = new ArrayList<>(unissued);
        for (Batch batch : issued) {
            all.addAll(batch.reads);
        }
        unissued.clear();
        issued.clear();
        count = 0;
        return all;
    }

    private void takeIf(List<ReadRequest> reads, Predicate<ReadRequest> condition, List<ReadRequest> into) {
        reads.removeIf(read -> {
            boolean taken = condition.test(read);
            if (taken) {
                count--;
                into.add(read);
            }
            return taken;
        });
    }
}
