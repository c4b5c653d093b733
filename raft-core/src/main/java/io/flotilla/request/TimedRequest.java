package io.flotilla.request;

import org.jspecify.annotations.Nullable;

/** A request with a deadline. The same object is the future that the caller holds. */
public abstract non-sealed class TimedRequest<T extends @Nullable Object> extends CallerFuture<T> implements Request {
    private final long groupId;
    /**
     * Holds the timeout before {@link #start} is called, and the deadline afterwards. Sharing one field keeps a
     * proposal at 64 bytes.
     */
    private long timeNs;

    private boolean forRemoteCaller;

    TimedRequest(long groupId, long timeoutNs) {
        this.groupId = groupId;
        this.timeNs = timeoutNs;
    }

    @Override
    public final long groupId() {
        return groupId;
    }

    /** The caller's timeout. Valid until {@link #start}. */
    public final long timeoutNs() {
        return timeNs;
    }

    @Override
    public void start(long nowNs) {
        timeNs += nowNs;
    }

    /** Replaces the timeout. Call it before {@link #start}. */
    public final void setTimeoutNs(long timeoutNs) {
        timeNs = timeoutNs;
    }

    @Override
    public final long deadlineNs() {
        return timeNs;
    }

    @Override
    public final TimedRequest<?> future() {
        return this;
    }

    /**
     * Marks a request that this host serves for a client or a peer. Its callbacks are not the application's, and do not
     * block. So its result is delivered on the thread that has it, and does not wait in an executor, where no limit
     * would count it. Call this before the request is submitted.
     */
    public final void markForRemoteCaller() {
        forRemoteCaller = true;
    }

    /** See {@link #markForRemoteCaller}. */
    public final boolean isForRemoteCaller() {
        return forRemoteCaller;
    }

    /** The run for which this request stands; null if it stands only for itself. Valid after {@link #start}. */
    public @Nullable Run run() {
        return null;
    }

    /** Releases the memory permit, if the request holds one. See {@link RoutedRequest}. */
    public void releasePermit() {}
}
