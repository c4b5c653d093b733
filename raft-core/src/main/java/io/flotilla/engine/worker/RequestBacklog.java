package io.flotilla.engine.worker;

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
 * <p>Groups take turns in the order of their oldest requests. A turn takes all requests of the group, in their order, so
 * they share a batch. The longer the backlog, the cheaper each request becomes.
 */
final class RequestBacklog {
    private record Turn(long groupId, long sinceNs, ArrayDeque<Request> requests) {}

    private final ArrayDeque<Turn> turns = new ArrayDeque<>();
    /** The turns that have not begun. */
    private final Long2ObjectHashMap<Turn> byGroup = new Long2ObjectHashMap<>();

    private boolean inTurn;
    private int size;

    /** No request has an earlier deadline. */
    private long earliestDeadlineNs = Long.MAX_VALUE;

    int size() {
        return size;
    }

    boolean isEmpty() {
        return size == 0;
    }

    /** Whether the next request belongs to the same turn as the last one. */
    boolean isInTurn() {
        return inTurn;
    }

    /** How long the next group has waited. */
    long waitNs(long nowNs) {
        Turn next = turns.peekFirst();
        return next == null ? 0 : nowNs - next.sinceNs;
    }

    void add(Request request, long nowNs) {
        Turn turn = byGroup.get(request.groupId());
        if (turn == null) {
            turn = new Turn(request.groupId(), nowNs, new ArrayDeque<>(1));
            byGroup.put(turn.groupId, turn);
            turns.add(turn);
        }
        turn.requests.add(request);
        size++;
        earliestDeadlineNs = Math.min(earliestDeadlineNs, request.deadlineNs());
    }

    /** Removes the next request; null if none waits. */
    @Nullable
    Request poll() {
        Turn turn = turns.peekFirst();
        if (turn == null) {
            return null;
        }
        if (!inTurn) {
            byGroup.remove(turn.groupId);
        }
        Request request = turn.requests.remove();
        size--;
        inTurn = !turn.requests.isEmpty();
        if (!inTurn) {
            turns.remove();
        }
        return request;
    }

    /** Removes the requests whose deadline has passed. */
    List<Request> removeLate(long nowNs) {
        List<Request> late = new ArrayList<>(0);
        if (earliestDeadlineNs > nowNs) {
            return late;
        }
        earliestDeadlineNs = Long.MAX_VALUE;
        for (Turn turn : turns) {
            turn.requests.removeIf(request -> isLate(request, nowNs) && late.add(request));
            if (turn.requests.isEmpty()) {
                byGroup.remove(turn.groupId, turn);
            }
        }
        inTurn = inTurn && !turns.element().requests.isEmpty();
        turns.removeIf(turn -> turn.requests.isEmpty());
        size -= late.size();
        return late;
    }

    private boolean isLate(Request request, long nowNs) {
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
