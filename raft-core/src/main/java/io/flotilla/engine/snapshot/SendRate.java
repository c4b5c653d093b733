package io.flotilla.engine.snapshot;

/** Limits a host's outgoing snapshot traffic to a number of bytes per second. Thread safe. */
final class SendRate {
    private static final int MAX_CHUNK_BYTES = 256 << 10;
    private static final int MIN_CHUNK_BYTES = 4 << 10;
    /** Chunks are small enough that this many can be sent in a second. */
    private static final int CHUNKS_PER_SECOND = 10;

    /** A chunk that is due this soon is sent at once, because step workers check at about this interval. */
    private static final long SLACK_NS = 20_000_000L;

    private static final double NS_PER_SECOND = 1e9;

    private final long bytesPerSecond;
    /** When all chunks counted so far will have been sent at the configured rate. */
    private long freeAtNs;

    private boolean used;

    SendRate(long bytesPerSecond) {
        this.bytesPerSecond = bytesPerSecond;
    }

    /** The maximum chunk size in bytes. It bounds how long other frames wait on the connection. */
    int chunkBytes() {
        return (int) Math.max(MIN_CHUNK_BYTES, Math.min(MAX_CHUNK_BYTES, bytesPerSecond / CHUNKS_PER_SECOND));
    }

    /** Counts a chunk against the rate, and returns the nanoseconds to wait before sending it. */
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
