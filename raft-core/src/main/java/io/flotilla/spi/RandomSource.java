package io.flotilla.spi;

/** An injectable source of random numbers. Not thread safe unless the implementation says so. */
public interface RandomSource {
    /** Returns 64 random bits. */
    long nextLong();

    /** Returns a random number in {@code [0, bound)}; {@code bound} must be at least 1. */
    default int nextInt(int bound) {
        return (int) Math.floorMod(nextLong() >>> 1, (long) bound);
    }
}
