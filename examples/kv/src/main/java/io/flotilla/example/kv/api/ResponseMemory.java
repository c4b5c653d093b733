package io.flotilla.example.kv.api;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.example.kv.store.KvValue;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Limits the memory of a node's large responses until they are written. Small ones are not counted, because the limit on
 * connections bounds them. Thread safe.
 */
public final class ResponseMemory {
    private final long limitBytes;
    private final int smallBytes;
    private final Duration timeout;
    private final Executor executor;
    private final Set<Permit> queue = new LinkedHashSet<>();
    private long heldBytes;
    private boolean granting;

    /**
     * @param timeout how long a read waits for memory
     * @param executor starts the reads of large values, and encodes their responses
     */
    public ResponseMemory(long heapBytes, Duration timeout, Executor executor) {
        this.limitBytes = heapBytes / 4;
        this.smallBytes = (int) Math.min(1 << 20, heapBytes / 16_384);
        this.timeout = timeout;
        this.executor = executor;
    }

    /** A response that can hold memory until the server has written it, or has failed to. */
    public interface Sized<R> {
        int bodyBytes();

        R withRelease(Runnable release);
    }

    /**
     * Reads a key and encodes the response. If the value turns out to be large, it is read again once memory is reserved.
     *
     * @param maxBytes the size of the response for the largest value
     */
    public <R extends Sized<R>> CompletableFuture<R> get(
            KvService service, byte[] key, boolean linearizable, int maxBytes, Function<KvValue, R> encode) {
        return service.getIfSmall(key, linearizable, smallBytes).thenCompose(small -> {
            if (small.isPresent()) {
                return CompletableFuture.completedFuture(encode.apply(small.get()));
            }
            Permit permit = enqueue(maxBytes);
            return permit.granted
                    .thenComposeAsync(granted -> service.get(key, linearizable), executor)
                    .thenApplyAsync(encode, executor)
                    .handle((response, failure) -> {
                        if (failure != null) {
                            permit.release();
                            Throwable cause = Failure.unwrap(failure);
                            throw cause instanceof TimeoutException ? exhausted(false) : new CompletionException(cause);
                        }
                        permit.resize(response.bodyBytes());
                        return response.withRelease(permit::release);
                    });
        });
    }

    /**
     * Reserves memory for a response that exists already, and so cannot wait.
     *
     * @param wrote whether the request may have changed keys
     * @throws FlotillaException if the response must be dropped
     */
    public <R extends Sized<R>> R admit(R response, boolean wrote) {
        if (response.bodyBytes() <= smallBytes) {
            return response;
        }
        Permit permit = new Permit(response.bodyBytes());
        synchronized (this) {
            if (heldBytes >= limitBytes) {
                throw exhausted(wrote);
            }
            heldBytes += permit.bytes;
        }
        return response.withRelease(permit::release);
    }

    private FlotillaException exhausted(boolean wrote) {
        String reason = "this node has no memory left for large responses (limit: " + limitBytes + " bytes); ";
        return wrote
                ? new FlotillaException.Unavailable(
                        Outcome.UNKNOWN, reason + "read the keys to learn the result of the writes", null)
                : new FlotillaException.Busy(reason + "try again");
    }

    private Permit enqueue(int bytes) {
        Permit permit = new Permit(bytes);
        synchronized (this) {
            queue.add(permit);
        }
        grant();
        var unused = permit.granted.orTimeout(timeout.toNanos(), TimeUnit.NANOSECONDS);
        return permit;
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

    /** Reads that can wait leave half of the memory to the responses that cannot. */
    private synchronized @Nullable Permit takeNext() {
        if (queue.isEmpty() || heldBytes >= limitBytes / 2) {
            granting = false;
            return null;
        }
        Permit first = queue.iterator().next();
        queue.remove(first);
        heldBytes += first.bytes;
        return first;
    }

    /** Its bytes count as held unless it is queued. */
    private final class Permit {
        final CompletableFuture<Boolean> granted = new CompletableFuture<>();
        int bytes;

        Permit(int bytes) {
            this.bytes = bytes;
        }

        void resize(int newBytes) {
            synchronized (ResponseMemory.this) {
                heldBytes += newBytes - (queue.remove(this) ? 0 : bytes);
                bytes = newBytes;
            }
            grant();
        }

        void release() {
            resize(0);
        }
    }
}
