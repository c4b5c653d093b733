package io.flotilla.host.monitor;

/**
 * Decides whether a host's commits are persistently much slower than its peers'. It gets one comparison a second. Not
 * thread safe.
 */
final class Slowness {
    /** A smaller difference is not worth a leadership transfer. */
    private static final long FLOOR_NS = 20_000_000L;

    private static final int SLOW_FACTOR = 3;
    static final int SECONDS_TO_BECOME_SLOW = 4;

    /** Recovery needs a better result for a longer time, so that leaders do not oscillate. */
    private static final int RECOVERED_FACTOR = 2;

    static final int SECONDS_TO_RECOVER = 20;
    /**
     * A thin link may look fast until its host leads again. So a host that becomes slow within this time of its
     * recovery needs twice as long for the next one.
     */
    private static final int RELAPSE_SECONDS = 60;

    private static final int MAX_SECONDS_TO_RECOVER = 16 * SECONDS_TO_RECOVER;

    private boolean slow;

    /** The number of consecutive comparisons that contradict {@link #slow}. */
    private int contradictions;

    private int secondsToRecover = SECONDS_TO_RECOVER;
    /** The number of comparisons since the last recovery, up to {@link #RELAPSE_SECONDS}. */
    private int recoveredSeconds = RELAPSE_SECONDS;

    void compare(long ownNs, long peersNs) {
        boolean looksSlow =
                slow ? (ownNs - FLOOR_NS / 2) / RECOVERED_FACTOR > peersNs : (ownNs - FLOOR_NS) / SLOW_FACTOR > peersNs;
        contradictions = looksSlow == slow ? 0 : contradictions + 1;
        recoveredSeconds = slow ? 0 : Math.min(RELAPSE_SECONDS, recoveredSeconds + 1);
        if (contradictions >= (slow ? secondsToRecover : SECONDS_TO_BECOME_SLOW)) {
            if (looksSlow) {
                secondsToRecover = recoveredSeconds < RELAPSE_SECONDS
                        ? Math.min(MAX_SECONDS_TO_RECOVER, 2 * secondsToRecover)
                        : SECONDS_TO_RECOVER;
            }
            slow = looksSlow;
            contradictions = 0;
        }
    }

    boolean isSlow() {
        return slow;
    }

    /** Whether the host is slow or may be, so that it needs new measurements even while it is idle. */
    boolean isSuspect() {
        return slow || contradictions > 0;
    }
}
