package io.flotilla.example.kv.cluster;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.example.kv.api.Failure;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/** Enables a group's time before its first TTL or transaction. Thread safe. */
public final class GroupTime {

    private final NodeHost host;
    private final Duration timeout;

    /** By group: the request that enables group time. A failed one is replaced. */
    private final Map<Long, CompletableFuture<?>> enabled = new ConcurrentHashMap<>();

    public GroupTime(NodeHost host, Duration timeout) {
        this.host = host;
        this.timeout = timeout;
    }

    /** Completes once the group can apply TTLs and transactions. A failure has the outcome NOT_APPLIED. */
    CompletableFuture<?> enable(long group) {
        CompletableFuture<?> known = enabled.get(group);
        if (known != null && !known.isCompletedExceptionally()) {
            return known;
        }
        CompletableFuture<?> request = host.groups().enableTime(group, timeout).exceptionally(failure -> {
            Throwable cause = Failure.unwrap(failure);
            throw new FlotillaException.Unavailable(
                    Outcome.NOT_APPLIED, "group " + group + " is unavailable: " + cause.getMessage(), cause);
        });
        enabled.put(group, request);
        return request;
    }
}
