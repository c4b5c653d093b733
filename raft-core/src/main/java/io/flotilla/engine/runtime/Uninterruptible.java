package io.flotilla.engine.runtime;

import io.flotilla.spi.Clock;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;

/** Bounded waits that an interrupt does not cut short, for shutdown steps that must not be left half done. */
public final class Uninterruptible {
    private Uninterruptible() {}

    /**
     * Repeats {@code wait} each time it is interrupted, then restores the interrupt flag.
     *
     * @param wait takes the remaining milliseconds; returns false on a timeout, or on an interrupt with the flag set
     */
    public static boolean await(Clock clock, long timeoutMs, LongPredicate wait) {
        long startNs = clock.nanoTime();
        boolean interrupted = Thread.interrupted();
        try {
            long remainingMs = timeoutMs;
            while (!wait.test(remainingMs)) {
                remainingMs = timeoutMs - TimeUnit.NANOSECONDS.toMillis(clock.nanoTime() - startNs);
                if (remainingMs <= 0 || !Thread.interrupted()) {
                    return false;
                }
                interrupted = true;
            }
            return true;
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
