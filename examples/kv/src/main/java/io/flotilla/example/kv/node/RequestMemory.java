package io.flotilla.example.kv.node;

import io.flotilla.FlotillaException;
import io.flotilla.example.kv.api.RequestLimits;
import io.flotilla.example.kv.store.KvBatch;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Limits the keys and values of large requests in progress. The engine counts a write only once it is proposed, and not
 * while it waits for a session or for the memory of its response. A request over the limit is refused, because waiting
 * would hold its memory too. Thread safe.
 */
final class RequestMemory {
    /** The estimated memory of an operation and its result, without key and value. */
    private static final int OP_BYTES = 128;

    private final long limitBytes;
    private final int smallBytes;
    private final AtomicLong heldBytes = new AtomicLong();

    RequestMemory(long heapBytes) {
        limitBytes = heapBytes / 16;
        smallBytes = RequestLimits.smallBytes(heapBytes);
    }

    static long bytesOf(List<KvBatch.Op> ops) {
        long bytes = 0;
        for (KvBatch.Op op : ops) {
            bytes += (long) OP_BYTES + op.key().length + op.value().length;
        }
        return bytes;
    }

    /** Starts a request and counts its bytes until it ends, or fails with {@link FlotillaException.Busy}. */
    <T> CompletableFuture<T> run(long bytes, Supplier<CompletableFuture<T>> request) {
        if (bytes <= smallBytes) {
            return request.get();
        }
        if (heldBytes.getAndUpdate(held -> held < limitBytes ? held + bytes : held) >= limitBytes) {
            return CompletableFuture.failedFuture(
                    new FlotillaException.Busy("this node has no memory left for large requests (limit: " + limitBytes
                            + " bytes); try again, or use another node"));
        }
        return CompletableFuture.completedFuture(request)
                .thenCompose(Supplier::get)
                .whenComplete((result, failure) -> heldBytes.addAndGet(-bytes));
    }
}
