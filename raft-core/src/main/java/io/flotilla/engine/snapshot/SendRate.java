package io.flotilla.engine.snapshot;

/** Limits a host's outgoing snapshot traffic to a number of bytes per second. Thread safe. */
final class SendRate {
    private static final int PART_BYTES = 256 << 10;
    private static final int LEAST_PART_BYTES = 4 << 10;
    /** Parts are short enough that so many can leave in a second. */
    private static final int PARTS_PER_SECOND = 10;

    /** Step workers look at what waits about as often: what is due so soon leaves at once. */
    private static final long SLACK_NS = 20_000_000L;

    private static final double NS_PER_SECOND = 1e9;

    private final long bytesPerSecond;
    /** When everything that was let go will have left. */
    private long freeAtNs;

    private boolean used;

    SendRate(long bytesPerSecond) {
        this.bytesPerSecond = bytesPerSecond;
    }

    /** Most bytes to be sent in one part: what else waits on a connection waits no longer than for these. */
    int partBytes() {
        return (int) Math.max(LEAST_PART_BYTES, Math.min(PART_BYTES, bytesPerSecond / PARTS_PER_SECOND));
    }

    /** Counts a part; how long it has to wait. */
    synchronized long waitNs(int bytes, long nowNs) {
        if (bytesPerSecond == Long.MAX_VALUE) {
            return 0;
        }
        if (!used || freeAtNs - nowNs < 0) {
            used = true;
            freeAtNs = nowNs;
        }
        long waitNs = freeAtNs - nowNs;
        freeAtNs += (long) (bytes * NS_PER_SECOND / bytesPerSecond);
        return waitNs <= SLACK_NS ? 0 : waitNs;
    }
}
