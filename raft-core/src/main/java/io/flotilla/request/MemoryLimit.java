package io.flotilla.request;

/** A limit on the bytes of requests in flight, used through {@link RoutedRequest#acquirePermit}. Thread safe. */
public interface MemoryLimit {
    /** Counts {@code bytes}. Returns false, and counts nothing, if they do not fit. */
    boolean tryAcquire(long bytes);

    /** As {@link #tryAcquire}, for bytes that are in use already, and so may exceed the limit. */
    default boolean tryOverdraw(long bytes) {
        return tryAcquire(bytes);
    }

    /** Releases bytes that {@link #tryAcquire} has counted. */
    void release(long bytes);

    /** The submission time of a proposal that has just acquired its permit, as {@link Measurements#now} gives it. */
    default long submissionNs(Measurements metrics) {
        return metrics.now();
    }

    /** Called when the group has applied an entry or answered a request. */
    default void onProgress() {}

    /** Called for a request whose local replica knows no leader. */
    default void onLeaderless() {}

    /**
     * Whether waiting requests should fail, because the group is stalled and such groups hold more than their share.
     */
    default boolean shouldShed() {
        return false;
    }
}
