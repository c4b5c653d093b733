package io.flotilla.spi;

/** The engine's only source of time. Injectable for tests and simulation. */
public interface Clock {
    /** Monotonic time in nanoseconds from an arbitrary origin. Thread safe. */
    long nanoTime();
}
