package io.flotilla.replica;

import org.jspecify.annotations.Nullable;

/**
 * A view of the callers that wait at one replica, for the step worker's timers. Deadlines are on the engine's clock,
 * and {@code Long.MAX_VALUE} means never.
 */
public final class Callers {
    private final @Nullable PendingRequests requests;
    private final Snapshots snapshots;

    Callers(@Nullable PendingRequests requests, Snapshots snapshots) {
        this.requests = requests;
        this.snapshots = snapshots;
    }

    public boolean isEmpty() {
        return (requests == null || requests.isEmpty()) && !snapshots.hasCallers();
    }

    /** Whether no caller needs the replica to stay awake. One that waits for an accepted membership change does not. */
    boolean allowSleep() {
        return (requests == null || requests.allowsSleep()) && !snapshots.hasCallers();
    }

    /** Whether callers wait, but {@link #checkDeadlines} would have nothing to do. */
    public boolean areOnSchedule(long nowNs, long protocolNowNs) {
        return requests != null && requests.isOnSchedule(nowNs, protocolNowNs) && !snapshots.hasCallers();
    }

    /** The number of reads that count against the replica's limit. */
    public int waitingReads() {
        return requests == null ? 0 : requests.waitingReads();
    }

    /** Fails the callers whose deadline has passed, and repeats ReadIndex requests that may be lost. */
    public void checkDeadlines(long nowNs, long protocolNowNs) {
        if (requests != null) {
            requests.checkDeadlines(nowNs, protocolNowNs);
        }
        snapshots.checkDeadlines(nowNs);
    }

    /** When the next check is due. Looks at every caller. */
    public long nextCheckNs(long nowNs, long protocolNowNs) {
        long next = snapshots.nextDeadlineNs();
        return requests == null ? next : Math.min(next, requests.nextCheckNs(nowNs, protocolNowNs));
    }
}
