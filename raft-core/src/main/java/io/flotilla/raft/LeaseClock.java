package io.flotilla.raft;

import io.flotilla.model.Membership;

/**
 * Provides real monotonic time for leases, and enforces the voter's side of a lease. A voter does not vote for the
 * lease duration after it hears from a leader or restarts. Protocol time cannot be used, because it stops while the
 * worker stalls.
 */
final class LeaseClock {
    private boolean started;
    private long nowNs;
    private long leaderHeardNs;

    /** Sets the time for the next input. The caller must read the clock after receiving that input. */
    void observe(long realNs) {
        nowNs = realNs;
        if (!started) {
            started = true;
            leaderHeardNs = realNs; // the previous run of this replica may have just acknowledged a leader
        }
    }

    long nowNs() {
        return nowNs;
    }

    void onLeaderHeard() {
        leaderHeardNs = nowNs;
    }

    /** Whether a leader may hold a lease that relies on this replica. */
    boolean forbidsVoting(Membership membership) {
        long leaseNs = durationNs(membership);
        return leaseNs > 0 && (!started || nowNs - leaderHeardNs < leaseNs);
    }

    static long durationNs(Membership membership) {
        return membership.features().leaseMs() * 1_000_000L;
    }
}
