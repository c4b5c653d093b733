package io.flotilla.engine.log;

/**
 * Tracks a step worker's in-flight write batches and how long the store has stalled on them. Owned by the step worker.
 */
final class WritesInFlight {
    /** One is written while the next is gathered; more would only wait. */
    private static final int MAX = 2;

    private int count;
    /** When the store last answered, or was given something while it had nothing to do. */
    private long heardNs;

    boolean hasRoom() {
        return count < MAX;
    }

    int count() {
        return count;
    }

    boolean isEmpty() {
        return count == 0;
    }

    void onSubmitted(long nowNs) {
        heardNs = count == 0 ? nowNs : heardNs;
        count++;
    }

    void onDurable(long nowNs) {
        count--;
        heardNs = nowNs;
    }

    /** How long the store has owed an answer; 0 when it owes none. */
    long silentNs(long nowNs) {
        return count == 0 ? 0 : nowNs - heardNs;
    }
}
