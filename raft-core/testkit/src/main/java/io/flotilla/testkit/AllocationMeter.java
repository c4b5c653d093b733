package io.flotilla.testkit;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;

/**
 * Measures a decoder's allocation, which must be bounded by the size of its input, whatever lengths the input claims.
 *
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know the standard tag @hidden
public final class AllocationMeter {
    /** The allowance for an exception with its stack trace, and similar fixed costs. */
    private static final long FREE_BYTES = 256 * 1024;

    private static final int MAX_RUNS = 4;

    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    private AllocationMeter() {}

    /** A decoding step, which may throw any exception. */
    @FunctionalInterface
    public interface Decoding {
        void run() throws Exception;
    }

    /**
     * Runs {@code decoding}, and fails if it allocated more than {@code factor} times the input plus a fixed allowance.
     * To exclude class loading, it runs up to four times, and the smallest allocation counts.
     *
     * @throws Exception the exception of {@code decoding}
     */
    public static void bounded(int inputBytes, int factor, Decoding decoding) throws Exception {
        long allowed = (long) factor * inputBytes + FREE_BYTES;
        long least = Long.MAX_VALUE;
        Exception failure = null;
        for (int run = 0; run < MAX_RUNS && least > allowed; run++) {
            long before = THREADS.getCurrentThreadAllocatedBytes();
            try {
                decoding.run();
            } catch (Exception e) {
                failure = e;
            }
            least = Math.min(least, THREADS.getCurrentThreadAllocatedBytes() - before);
        }
        if (least > allowed) {
            throw new AssertionError(
                    least + " bytes were allocated for an input of " + inputBytes + " bytes, more than " + factor
                            + " times as many",
                    failure);
        }
        if (failure != null) {
            throw failure;
        }
    }
}
