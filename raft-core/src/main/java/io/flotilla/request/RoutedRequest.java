package io.flotilla.request;

import io.flotilla.Routing;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A request that has a payload and can be forwarded from any host to the host that serves it.
 *
 * <p>Once the host accepts the request, the request holds one memory permit: its {@link #weight}, counted against a
 * {@link MemoryLimit}. The permit moves to another limit if the local replica appears, disappears or is replaced. The
 * permit is released once, when the request ends, or passes to the batch in which a proposal is appended. Only the
 * thread that owns the request uses the permit.
 */
public abstract sealed class RoutedRequest<T extends @Nullable Object> extends TimedRequest<T>
        permits Proposal, GroupCallRequest, HostCallRequest {
    /** The memory of a request's own objects, in bytes. Bounds the number of tiny requests. */
    public static final int OVERHEAD_BYTES = 64;

    private int spareMs;

    private final Routing routing;
    /** The limit that this request's permit counts against; null if the request holds no permit. */
    private @Nullable MemoryLimit permit;

    private boolean mayOverdraw;

    RoutedRequest(long groupId, long timeoutNs, Routing routing) {
        super(groupId, timeoutNs);
        this.routing = routing;
    }

    /** Decides what happens if the local replica is not the leader. */
    public final Routing routing() {
        return routing;
    }

    abstract int payloadBytes();

    /** The bytes that this request counts against a limit. */
    public final long weight() {
        return (long) payloadBytes() + OVERHEAD_BYTES;
    }

    /**
     * Takes a permit from {@code limit}, replacing any current permit. If the request does not fit, returns false and
     * leaves the request without a permit.
     */
    @SuppressWarnings("ReferenceEquality") // identity is meant
    public final boolean acquirePermit(MemoryLimit limit) {
        if (permit != limit) {
            releasePermit();
            permit = limit.tryAcquire(weight()) || (mayOverdraw && limit.tryOverdraw(weight())) ? limit : null;
        }
        return permit != null;
    }

    /** Lets this request's permit exceed the limit. Call it before the request is offered. */
    public final void allowOverdraft() {
        mayOverdraw = true;
    }

    @Override
    public final void releasePermit() {
        MemoryLimit limit = permit;
        if (limit != null) {
            limit.release(takePermit());
        }
    }

    /** The limit that the permit counts against; null if the request holds none. */
    public final @Nullable MemoryLimit permit() {
        return permit;
    }

    /**
     * Hands the permit to the caller, which releases the permits of a whole batch together. Returns the permit's size
     * in bytes.
     */
    public final long takePermit() {
        long bytes = permit == null ? 0 : weight();
        permit = null;
        return bytes;
    }

    /** Lets {@code part} count against this request's limit. This request's weight must fall by that of the part. */
    final void sharePermitWith(RoutedRequest<?> part) {
        part.permit = permit;
    }

    /** Ends this request with the outcome of {@code result}, on the thread that completes {@code result}. */
    public final void follow(CompletableFuture<T> result) {
        var unused = result.whenComplete((value, cause) -> {
            if (cause == null) {
                releasePermit();
                answer(value);
            } else {
                reject(cause);
            }
        });
    }

    /** Marks an attempt whose caller waits this much longer than the attempt's deadline. Call it before submitting. */
    public final void setSpareNs(long spareNs) {
        spareMs = (int) Math.max(0, Math.min(Integer.MAX_VALUE, spareNs / 1_000_000));
    }

    /** The time by which the deadline may be extended for a large result. */
    public final long spareNs() {
        return spareMs * 1_000_000L;
    }
}
