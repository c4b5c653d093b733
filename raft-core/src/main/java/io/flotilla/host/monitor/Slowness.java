package io.flotilla.host.monitor;

/** Decides whether a host's commits are persistently much slower than its peers'. It gets one comparison a second. Not thread safe. */
final class Slowness {
    /** A smaller difference is not worth a leadership transfer. */
    private static final long FLOOR_NS = 20_000_000L;

    private static final int SLOW_FACTOR = 3;
    private static final int SECONDS_TO_BECOME_SLOW = 4;

    /** Recovery needs a better result for a longer time, so that leaders do not oscillate. */
    private static final int RECOVERED_FACTOR = 2;

    private static final int SECONDS_TO_RECOVER = 20;

    private boolean slow;

    /** The number of consecutive comparisons that contradict {@link #slow}. */
    private int contradictions;

    void compare(long ownNs, long peersNs) {
        boolean looksSlow =
                slow ? (ownNs - FLOOR_NS / 2) / RECOVERED_FACTOR > peersNs : (ownNs - FLOOR_NS) / SLOW_FACTOR > peersNs;
        contradictions = looksSlow == slow ? 0 : contradictions + 1;
        if (contradictions >= (slow ? SECONDS_TO_RECOVER : SECONDS_TO_BECOME_SLOW)) {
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
