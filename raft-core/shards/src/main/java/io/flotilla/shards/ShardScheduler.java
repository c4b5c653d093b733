package io.flotilla.shards;

import io.flotilla.shards.format.Threads;
import java.security.SecureRandom;
import java.util.concurrent.TimeUnit;

/** The time of the router and of the tasks that move keys. A test can supply the simulator's. Thread safe. */
public interface ShardScheduler {
    /** The JVM's monotonic clock. Tasks run on one thread of this library, which runs no callback of a caller. */
    ShardScheduler SYSTEM = new ShardScheduler() {
        @Override
        public long nowMs() {
            return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
        }

        @Override
        public void schedule(long delayMs, Runnable task) {
            Threads.schedule(delayMs, task);
        }
    };

    /** Monotonic milliseconds, from any origin. */
    long nowMs();

    /** Runs a short task after at least {@code delayMs}, which may be 0, and never within this call. */
    void schedule(long delayMs, Runnable task);

    /** Returns 64 random bits, which make ids unique across restores. A simulation can return seeded ones. */
    default long random() {
        return new SecureRandom().nextLong();
    }

    /** The wall clock, in milliseconds since 1970, from which {@link Partition#now} derives. It may jump. */
    default long wallClockMs() {
        return System.currentTimeMillis();
    }
}
