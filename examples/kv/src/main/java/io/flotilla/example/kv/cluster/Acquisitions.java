package io.flotilla.example.kv.cluster;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.example.kv.api.Failure;
import io.flotilla.example.kv.api.Swap;
import io.flotilla.example.kv.store.KvValue;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Keeps the losers of a race for a lock out of the log. A lock is acquired by a put with a TTL if its key is absent,
 * and every waiter sends one when the key is deleted. This node proposes one at a time per key. The others fail their
 * condition at a linearizable read, which is as valid a place in the history as a log entry. Thread safe.
 */
final class Acquisitions {
    /** A larger value is not copied for each waiter; the log then decides each attempt. */
    static final int MAX_VALUE_BYTES = 2048;

    private final KeyReads reads;
    private final Duration timeout;

    /** By key: the attempt that may propose. It completes with whether it got an answer. */
    private final Map<ByteBuffer, CompletableFuture<Boolean>> inFlight = new ConcurrentHashMap<>();

    Acquisitions(KeyReads reads, Duration timeout) {
        this.reads = reads;
        this.timeout = timeout;
    }

    /** Runs {@code put} at most once, unless the key is found to exist. */
    CompletableFuture<Swap> putIfAbsent(byte[] key, Supplier<CompletableFuture<Swap>> put) {
        return attempt(key, put, System.nanoTime() + timeout.toNanos());
    }

    private CompletableFuture<Swap> attempt(byte[] key, Supplier<CompletableFuture<Swap>> put, long deadlineNs) {
        ByteBuffer id = ByteBuffer.wrap(key);
        CompletableFuture<Boolean> own = new CompletableFuture<>();
        CompletableFuture<Boolean> earlier = inFlight.putIfAbsent(id, own);
        if (earlier != null) {
            return earlier.thenCompose(answered -> answered && System.nanoTime() - deadlineNs < 0
                    ? unlessPresent(key, () -> attempt(key, put, deadlineNs))
                    : CompletableFuture.failedFuture(new FlotillaException.Unavailable(
                            Outcome.NOT_APPLIED,
                            "an earlier conditional put of this key has failed or is slow; try again",
                            null)));
        }
        // The stale read spares an uncontended lock the linearizable one. It is only a hint, and may fail.
        return CompletableFuture.completedFuture(key)
                .thenCompose(same -> revisionOf(key, false))
                .exceptionallyCompose(failure -> System.nanoTime() - deadlineNs < 0
                        ? CompletableFuture.completedFuture(0L)
                        : CompletableFuture.failedFuture(failure))
                .thenCompose(revision -> revision == 0 ? put.get() : unlessPresent(key, put))
                .whenComplete((swap, failure) -> {
                    inFlight.remove(id);
                    own.complete(failure == null);
                });
    }

    private CompletableFuture<Swap> unlessPresent(byte[] key, Supplier<CompletableFuture<Swap>> otherwise) {
        return revisionOf(key, true)
                .thenCompose(revision ->
                        revision == 0 ? otherwise.get() : CompletableFuture.completedFuture(new Swap(false, revision)));
    }

    /** Completes with 0 if the key is absent or its value is large. A failure has the outcome NOT_APPLIED. */
    private CompletableFuture<Long> revisionOf(byte[] key, boolean linearizable) {
        return reads.getIfSmall(key, linearizable, MAX_VALUE_BYTES)
                .thenApply(found -> found.map(KvValue::revision).orElse(0L))
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(new FlotillaException.Unavailable(
                        Outcome.NOT_APPLIED, Failure.ofRead(failure).message(), failure)));
    }
}
