package io.flotilla.host.subscription;

import io.flotilla.FlotillaException;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Limits the bytes of large fetches in flight, because each subscriber gets its own copy of a command. Each source host
 * has its own limit and FIFO queue, so that a silent host delays no fetch from another. Owned by the subscription loop.
 */
final class FetchBudget {
    /** A fetch of up to this size needs no permit. Only such a fetch may wait for new entries. */
    static final int SMALL_FETCH_BYTES = 4 << 10;

    /** A single fetch may exceed this. */
    private static final int BYTES_PER_SOURCE = 4 << 20;

    private record Waiter(int bytes, CompletableFuture<Boolean> granted) {}

    private static final class Source {
        final Queue<Waiter> waiters = new ArrayDeque<>();
        int usedBytes;

        void grant() {
            while (!waiters.isEmpty() && (usedBytes == 0 || usedBytes + waiters.element().bytes <= BYTES_PER_SOURCE)) {
                Waiter next = waiters.remove();
                usedBytes += next.bytes;
                next.granted.complete(true);
            }
        }
    }

    private final Map<String, Source> sources = new TreeMap<>();

    /** Requests a permit. If the future succeeds, the caller must {@link #release} the bytes. */
    CompletableFuture<Boolean> acquire(String hostId, int bytes) {
        Source source = sources.computeIfAbsent(hostId, id -> new Source());
        Waiter waiter = new Waiter(bytes, new CompletableFuture<>());
        source.waiters.add(waiter);
        source.grant();
        return waiter.granted;
    }

    void release(String hostId, int bytes) {
        Source source = Objects.requireNonNull(sources.get(hostId));
        source.usedBytes -= bytes;
        source.grant();
        if (source.usedBytes == 0) {
            sources.remove(hostId);
        }
    }

    /** Fails the queued requests for a host, which would otherwise time out in turn. The caller holds a permit. */
    void failWaiters(String hostId, FlotillaException cause) {
        Queue<Waiter> waiters = Objects.requireNonNull(sources.get(hostId)).waiters;
        while (!waiters.isEmpty()) {
            waiters.remove().granted.completeExceptionally(cause);
        }
    }
}
