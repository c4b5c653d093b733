package io.flotilla.sim;

/** A line or a disk that transfers one piece of data at a time, in order of arrival. */
final class Bandwidth {
    private static final long NS_PER_SECOND = 1_000_000_000L;

    private long bytesPerSecond;
    private long freeAtNs;

    /** Creates a resource with this rate; 0 for no limit. */
    Bandwidth(long bytesPerSecond) {
        this.bytesPerSecond = bytesPerSecond;
    }

    void setRate(long newBytesPerSecond) {
        bytesPerSecond = newBytesPerSecond;
    }

    boolean isLimited() {
        return bytesPerSecond > 0;
    }

    /** The time that the bytes take once it is their turn. */
    long durationNs(long bytes) {
        return isLimited() ? bytes * NS_PER_SECOND / bytesPerSecond : 0;
    }

    /** Queues a transfer, and returns the time at which it ends. */
    long transfer(long bytes, long nowNs) {
        freeAtNs = Math.max(freeAtNs, nowNs) + durationNs(bytes);
        return freeAtNs;
    }
}
