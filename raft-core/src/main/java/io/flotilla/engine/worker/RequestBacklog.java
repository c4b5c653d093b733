package io.flotilla.engine.worker;

import io.flotilla.request.Proposal;
import io.flotilla.request.Request;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.agrona.collections.Long2ObjectHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The requests that wait for their admission. Owned by the step worker.
 *
 * <p>The requests of one group form a batch and keep their order. Batches are admitted whole, oldest first.
 * A longer backlog forms larger batches, which lowers the cost per request.
 *
 * <p>A call waits here once: a batch that begins with a session's first command is next, because the session's opening
 * has already waited. That command also announces the opening's commit, which saves a round of messages.
 */
final class RequestBacklog {
    private record Batch(long groupId, long sinceNs, ArrayDeque<Request> requests) {}

    private final ArrayDeque<Batch> batches = new ArrayDeque<>();
    /** The batches from which no request has been taken yet. */
    private final Long2ObjectHashMap<Batch> byGroup = new Long2ObjectHashMap<>();

    private boolean inBatch;
    private int size;

    /** A lower bound on the deadlines of the waiting requests. */
    private long earliestDeadlineNs = Long.MAX_VALUE;

    int size() {
        return size;
    }

    boolean isEmpty() {
        return size == 0;
    }

    /** Whether the next request belongs to the same batch as the previous request. */
    boolean isInBatch() {
        return inBatch;
    }

    /** How long the batch at the head of the queue has waited. */
    long waitNs(long nowNs) {
        Batch next = batches.peekFirst();
        return next == null ? 0 : nowNs - next.sinceNs;
    }

    void add(Request request, long nowNs) {
        Batch batch = byGroup.get(request.groupId());
        if (batch == null) {
            boolean isNext = request.future() instanceof Proposal proposal && proposal.followsOpening();
            batch = new Batch(request.groupId(), isNext ? nowNs - waitNs(nowNs) : nowNs, new ArrayDeque<>(1));
            byGroup.put(batch.groupId, batch);
            if (isNext) {
                addNext(batch);
            } else {
                batches.add(batch);
            }
        }
        batch.requests.add(request);
        size++;
        earliestDeadlineNs = Math.min(earliestDeadlineNs, request.deadlineNs());
    }

    private void addNext(Batch batch) {
        Batch begun = inBatch ? batches.remove() : null;
        batches.addFirst(batch);
        if (begun != null) {
            batches.addFirst(begun);
        }
    }

    /** Removes the next request; null if none waits. */
    @Nullable
    Request poll() {
        Batch batch = batches.peekFirst();
        if (batch == null) {
            return null;
        }
        if (!inBatch) {
            byGroup.remove(batch.groupId);
        }
        Request request = batch.requests.remove();
        size--;
        inBatch = !batch.requests.isEmpty();
        if (!inBatch) {
            batches.remove();
        }
        return request;
    }

    /** Removes the requests whose deadline has passed. */
    List<Request> removeExpired(long nowNs) {
        List<Request> late = new ArrayList<>(0);
        if (earliestDeadlineNs > nowNs) {
            return late;
        }
        earliestDeadlineNs = Long.MAX_VALUE;
        for (Batch batch : batches) {
            batch.requests.removeIf(request -> isExpired(request, nowNs) && late.add(request));
            if (batch.requests.isEmpty()) {
                byGroup.remove(batch.groupId, batch);
            }
        }
        inBatch = inBatch && !batches.element().requests.isEmpty();
        batches.removeIf(batch -> batch.requests.isEmpty());
        size -= late.size();
        return late;
    }

    private boolean isExpired(Request request, long nowNs) {
        if (request.deadlineNs() > nowNs) {
            earliestDeadlineNs = Math.min(earliestDeadlineNs, request.deadlineNs());
            return false;
        }
        return true;
    }

    /** Removes all requests. */
    void drain(Consumer<Request> action) {
        for (Request request = poll(); request != null; request = poll()) {
            action.accept(request);
        }
    }
}
