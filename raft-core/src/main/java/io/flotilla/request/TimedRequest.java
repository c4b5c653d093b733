package io.flotilla.request;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A request with a deadline that is also the future its caller holds. */
public abstract non-sealed class TimedRequest<T extends @Nullable Object> extends CallerFuture<T> implements Request {
    private final long groupId;
    /** The timeout until {@link #start} is called, then the deadline. */
    private long deadlineNs;

    TimedRequest(long groupId, long timeoutNs) {
        this.groupId = groupId;
        this.deadlineNs = timeoutNs;
    }

    @Override
    public final long groupId() {
        return groupId;
    }

    @Override
    public final void start(long nowNs) {
        deadlineNs += nowNs;
    }

    @Override
    public final long deadlineNs() {
        return deadlineNs;
    }

    @Override
    public final CompletableFuture<?> future() {
        return this;
    }
}
