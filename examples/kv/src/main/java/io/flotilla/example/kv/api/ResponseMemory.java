package io.flotilla.example.kv.api;

import io.flotilla.FlotillaException;
import io.flotilla.example.kv.store.KvCommand;
import io.flotilla.example.kv.store.KvValue;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits the memory of a node's large responses. A request reserves the most that it can read before it starts, and
 * holds what it has read until the response is written. Small responses are not counted, because the limit on
 * connections bounds them. Thread safe.
 */
public final class ResponseMemory {
    /** A small attempt holds at most this many times {@link #smallBytes}. */
    public static final int SMALL_ATTEMPT_PARTS = 16;

    private final long limitBytes;
    private final int smallBytes;
    private final Duration timeout;
    private final Executor executor;
    /** Limits the memory of all small attempts to a quarter of that of large responses. */
    private final Semaphore smallAttempts;

    private final Set<Permit> queue = new LinkedHashSet<>();
    private long heldBytes;
    private boolean granting;

    /**
     * @param timeout how long a request waits for memory
     * @param executor starts the requests that have waited, and builds large responses
     */
    public ResponseMemory(long heapBytes, Duration timeout, Executor executor) {
        this.limitBytes = heapBytes / 4;
        this.smallBytes = RequestLimits.smallBytes(heapBytes);
        this.timeout = timeout;
        this.executor = executor;
        this.smallAttempts = new Semaphore((int) (limitBytes / 4 / SMALL_ATTEMPT_PARTS / Math.max(1, smallBytes)));
    }

    /** A response that can hold memory until the server has written it, or has failed to. */
    public interface Sized<R> {
        /** The memory that the response holds. */
        long heapBytes();

        R withRelease(Runnable release);
    }

    /**
     * Runs a request, and builds its response.
     *
     * @param request starts the request. It must call {@link Permit#reserve} before it reads large values
     */
    public <T, R extends Sized<R>> CompletableFuture<R> respond(
            Function<Permit, CompletableFuture<T>> request, Function<T, R> encode) {
        Permit permit = new Permit();
        return request.apply(permit)
                .thenApplyAsync(encode, task -> runEncoder(permit, task))
                .handle((response, failure) -> {
                    if (failure != null) {
                        permit.release();
                        throw new CompletionException(Failure.unwrap(failure));
                    }
                    return hold(permit, response);
                });
    }

    /**
     * Reads a key and builds the response. If the value turns out to be large, it is read again once memory is
     * reserved.
     */
    public <R extends Sized<R>> CompletableFuture<R> get(
            KvService service, byte[] key, boolean linearizable, Function<KvValue, R> encode) {
        return service.getIfSmall(key, linearizable, smallBytes)
                .thenCompose(small -> small.isPresent()
                        ? CompletableFuture.completedFuture(encode.apply(small.get()))
                        : respond(
                                permit ->
                                        permit.reserve(KvCommand.MAX_VALUE_BYTES, () -> service.get(key, linearizable)),
                                encode));
    }

    /**
     * Reserves memory for a response to an operator's read, such as the metrics. It does not wait behind reads of keys.
     *
     * @throws FlotillaException.Busy if the response must be dropped
     */
    public <R extends Sized<R>> R admit(R response) {
        if (response.heapBytes() <= smallBytes) {
            return response;
        }
        synchronized (this) {
            if (heldBytes >= limitBytes) {
                throw exhausted();
            }
        }
        return hold(new Permit(), response);
    }

    /** The memory that is reserved now. */
    public synchronized long heldBytes() {
        return heldBytes;
    }

    /**
     * Keeps large results off the engine's threads. The request may have written keys, so it must not be refused now.
     */
    private void runEncoder(Permit permit, Runnable encoder) {
        if (permit.bytes <= smallBytes) {
            encoder.run();
            return;
        }
        try {
            executor.execute(encoder);
        } catch (FlotillaException rejected) {
            encoder.run();
        }
    }

    private <R extends Sized<R>> R hold(Permit permit, R response) {
        long bytes = response.heapBytes();
        if (bytes <= smallBytes) {
            permit.release();
            return response;
        }
        permit.resize(bytes);
        return response.withRelease(permit::release);
    }

    private FlotillaException exhausted() {
        return new FlotillaException.Busy("this node has no memory left for large responses (limit: " + limitBytes
                + " bytes); try again, or use another node");
    }

    /** Only one call grants at a time. A read that fails at once calls this again, which could overflow the stack. */
    private void grant() {
        synchronized (this) {
            if (granting) {
                return;
            }
            granting = true;
        }
        for (Permit permit = takeNext(); permit != null; permit = takeNext()) {
            permit.granted.complete(true);
        }
    }

    private synchronized @Nullable Permit takeNext() {
        if (queue.isEmpty() || !hasMemory()) {
            granting = false;
            return null;
        }
        Permit first = queue.iterator().next();
        queue.remove(first);
        heldBytes += first.bytes;
        return first;
    }

    /** The last quarter is for the permit that crosses this threshold, and for {@link #admit}. */
    private boolean hasMemory() {
        return heldBytes < limitBytes / 4 * 3;
    }

    /** The memory of one request. Its bytes count as held unless it is queued. */
    public final class Permit {
        private final CompletableFuture<Boolean> granted = new CompletableFuture<>();

        /** Written with the lock of the {@link ResponseMemory}. */
        private volatile long bytes;

        private Permit() {}

        /**
         * Starts a read once memory is reserved, in FIFO order. Call it at most once. After the timeout, the result
         * fails with {@link FlotillaException.Busy}, and the read never starts.
         *
         * @param maxBytes the most that the read can hold at a time; with 0 it starts at once
         */
        public <T> CompletableFuture<T> reserve(long maxBytes, Supplier<CompletableFuture<T>> read) {
            if (maxBytes == 0 || takeOrEnqueue(maxBytes)) {
                return CompletableFuture.completedFuture(read).thenCompose(Supplier::get);
            }
            return granted.orTimeout(timeout.toNanos(), TimeUnit.NANOSECONDS)
                    .exceptionally(failure -> {
                        throw failure instanceof TimeoutException ? exhausted() : new CompletionException(failure);
                    })
                    .thenComposeAsync(isGranted -> read.get(), executor);
        }

        /**
         * Tries a read that changes nothing with a small limit, so that it need not wait behind large reads.
         *
         * @param attempt gets the most bytes that its result may have, and returns nothing if that is not enough
         * @param otherwise repeats the read with {@link #reserve}
         */
        public <T> CompletableFuture<T> trySmall(
                IntFunction<CompletableFuture<Optional<T>>> attempt, Supplier<CompletableFuture<T>> otherwise) {
            if (!smallAttempts.tryAcquire()) {
                return otherwise.get();
            }
            return CompletableFuture.completedFuture(smallBytes)
                    .thenCompose(attempt::apply)
                    .whenComplete((result, failure) -> smallAttempts.release())
                    .thenCompose(result ->
                            result.map(CompletableFuture::completedFuture).orElseGet(otherwise));
        }

        /**
         * Returns memory that the read turns out not to need, so that a request that waits for one unavailable group
         * holds little. Does nothing once the request has ended.
         */
        public void reduceTo(long maxBytes) {
            synchronized (ResponseMemory.this) {
                if (maxBytes >= bytes) {
                    return;
                }
                heldBytes -= bytes - maxBytes;
                bytes = maxBytes;
            }
            grant();
        }

        private boolean takeOrEnqueue(long maxBytes) {
            synchronized (ResponseMemory.this) {
                bytes = maxBytes;
                if (queue.isEmpty() && hasMemory()) {
                    heldBytes += maxBytes;
                    return true;
                }
                queue.add(this);
                return false;
            }
        }

        private void resize(long newBytes) {
            synchronized (ResponseMemory.this) {
                heldBytes += newBytes - (queue.remove(this) ? 0 : bytes);
                bytes = newBytes;
            }
            grant();
        }

        private void release() {
            if (bytes > 0) {
                resize(0);
            }
        }
    }
}
