package io.flotilla.engine.flow;

import java.util.concurrent.atomic.AtomicLong;

/** The gaps between the frames of one peer, and the facts that explain them. Thread safe. */
public final class Silences {
    private final AtomicLong longestNs = new AtomicLong();
    private volatile long process;
    private volatile long pulseTimeoutNs;

    /** Records the time since the previous frame or handshake. */
    void onHeard(long gapNs) {
        if (gapNs > longestNs.get()) {
            longestNs.set(gapNs);
        }
    }

    /** Records the process incarnation of a handshake. */
    public void onProcess(long incarnation) {
        if (process != incarnation) {
            pulseTimeoutNs = 0;
            process = incarnation;
        }
    }

    public void onPulse(int timeoutMs) {
        pulseTimeoutNs = timeoutMs * 1_000_000L;
    }

    /** Returns the longest gap that has ended since the previous call. */
    public long takeLongestNs() {
        return longestNs.getAndSet(0);
    }

    /** The longest gap that has ended since the last {@link #takeLongestNs}. */
    public long pendingNs() {
        return longestNs.get();
    }

    /** The incarnation of the peer's process; 0 before its first handshake. */
    public long process() {
        return process;
    }

    /** The time in which the peer's process sends three pulses; 0 if it has sent none. */
    public long pulseTimeoutNs() {
        return pulseTimeoutNs;
    }
}
