package io.flotilla.example.infrastructure;

import java.util.concurrent.locks.LockSupport;

/** One direction of a host's connection to the network, which its links share. Thread safe. */
final class Line {
    /** A sender blocks while the line has data for longer than this, as it would behind a router's buffer. */
    private static final long BUFFER_NS = 20_000_000;

    private final int mbit;
    private long freeAtNs = System.nanoTime();

    /** Creates a line with this bandwidth in Mbit/s; 0 for no limit. */
    Line(int mbit) {
        this.mbit = mbit;
    }

    /** Queues bytes, and returns the time at which they will have passed. Blocks while the buffer is full. */
    long pass(int bytes) {
        long endNs = reserve(bytes);
        sleepUntil(endNs - BUFFER_NS);
        return endNs;
    }

    private synchronized long reserve(int bytes) {
        freeAtNs = Math.max(freeAtNs, System.nanoTime()) + (mbit == 0 ? 0 : bytes * 8_000L / mbit);
        return freeAtNs;
    }

    static void sleepUntil(long timeNs) {
        while (timeNs - System.nanoTime() > 0) {
            LockSupport.parkNanos(timeNs - System.nanoTime());
        }
    }
}
