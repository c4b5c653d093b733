package io.flotilla.example.kv.api;

import io.flotilla.example.kv.store.Change;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/** One client's watch, from which a server pulls changes. Thread safe and non-blocking; callbacks must not block. */
public interface Watch extends AutoCloseable {
    /** Changes, in order per group, and the cursor that resumes after them. A transaction is never split. */
    record Burst(List<Change> changes, String cursor) {}

    /**
     * Returns the next changes, or an empty burst after {@code wait}. The first call also waits until the watch has
     * started. Call again only when the burst has been sent: its memory is reserved until then.
     *
     * @return fails with {@link HistoryGoneException} or a {@link io.flotilla.FlotillaException}, which ends the watch
     */
    CompletableFuture<Burst> next(Duration wait);

    /** As {@link #next} without waiting, but first checks that every group still has the history after the cursor. */
    CompletableFuture<Burst> start();

    /**
     * Starts a read once memory for the largest value is reserved. Call it in place of {@link #next}, with the same
     * rules.
     */
    <T> CompletableFuture<T> withReservedMemory(Supplier<CompletableFuture<T>> read);

    /**
     * Completes if the client stops reading its last burst. The server must then close the connection.
     *
     * @param stalledSamples called regularly during a write; returns how many calls in a row have seen no progress
     */
    CompletableFuture<?> evicted(IntSupplier stalledSamples);

    /** Fails the pending and all later calls of {@link #next}. */
    void fail(RuntimeException cause);

    /** Releases the watch, even one that has failed. Idempotent. */
    @Override
    void close();
}
