package io.flotilla.host.calls;

import io.flotilla.request.CallerFuture;
import io.flotilla.request.Futures;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/** Knows the groups that have a call of one kind in progress. Thread safe. */
public final class UnfinishedCalls {
    private final Map<Long, Integer> counts = new ConcurrentHashMap<>();

    /** Returns the call's result, which completes once the call no longer counts. */
    public <T> CompletableFuture<T> add(long groupId, CompletableFuture<T> call) {
        counts.merge(groupId, 1, Integer::sum);
        return Futures.relay(
                call.whenComplete((result, cause) ->
                        counts.computeIfPresent(groupId, (id, count) -> count == 1 ? null : count - 1)),
                new CallerFuture<>());
    }

    public boolean contains(long groupId) {
        return counts.containsKey(groupId);
    }
}
