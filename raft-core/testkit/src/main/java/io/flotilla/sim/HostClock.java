package io.flotilla.sim;

import io.flotilla.spi.Clock;

/** One host's monotonic clock, with an arbitrary origin and a small drift. */
final class HostClock implements Clock {
    private static final long MILLION = 1_000_000;

    private final World world;
    private long worldBaseNs;
    private long localBaseNs;
    private long ppm;

    /** @param localBaseNs the clock's current reading */
    HostClock(World world, long localBaseNs, long ppm) {
        this.world = world;
        this.worldBaseNs = world.nowNs();
        this.localBaseNs = localBaseNs;
        this.ppm = ppm;
    }

    @Override
    public long nanoTime() {
        return local(world.nowNs());
    }

    /** Sets the drift in parts per million. */
    void setRate(long newPpm) {
        localBaseNs = nanoTime();
        worldBaseNs = world.nowNs();
        ppm = newPpm;
    }

    /** Moves the clock. A negative jump breaks monotonicity, which a real clock must not do. */
    void jump(long ns) {
        localBaseNs += ns;
    }

    /** The earliest time of the world, not before now, at which this clock shows at least {@code deadlineNs}. */
    long worldTimeOf(long deadlineNs) {
        long ahead = deadlineNs - localBaseNs;
        long guess = worldBaseNs + ahead - ahead / (MILLION + ppm) * ppm - 2 * Math.abs(ppm);
        guess = Math.max(guess, world.nowNs());
        for (long early = deadlineNs - local(guess); early > 0; early = deadlineNs - local(guess)) {
            guess += Math.max(1, early - (early >> 2));
        }
        return guess;
    }

    private long local(long worldNs) {
        long passed = worldNs - worldBaseNs;
        long millions = passed / MILLION;
        return localBaseNs + passed + millions * ppm + (passed - millions * MILLION) * ppm / MILLION;
    }
}
