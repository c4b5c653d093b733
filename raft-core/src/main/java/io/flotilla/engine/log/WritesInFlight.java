package io.flotilla.engine.log;

/**
 * Tracks a step worker's in-flight write batches and how long the store has stalled on them. Owned by the step worker.
 */
final class WritesInFlight {

    private int count;
    /** When the store last finished a batch, or received one while it was idle. */
    private long progressNs;

    int count() {
        return count;
    }

    boolean isEmpty() {
        return count == 0;
    }

    void onSubmitted(long nowNs) {
        progressNs = count == 0 ? nowNs : progressNs;
        count++;
    }

    void onDurable(long nowNs) {
        count--;
        progressNs = nowNs;
    }

    /** How long the store has made no progress with batches in flight; 0 if there are none. */
    long stallNs(long nowNs) {
        return count == 0 ? 0 : nowNs - progressNs;
    }
}
