package io.flotilla.sim;

import io.flotilla.spi.Clock;

/** One host's monotonic clock: it began anywhere, and runs a little fast or slow. */
final class HostClock implements Clock {
    private static final long MILLION = 1_000_000;

    private final World world;
    private long worldBaseNs;
    private long localBaseNs;
    private long ppm;

    /** @param localBaseNs what it shows now */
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

    /** From now on it gains (loses) so many millionths. */
    void setRate(long newPpm) {
        localBaseNs = nanoTime();
        worldBaseNs = world.nowNs();
        ppm = newPpm;
    }

    /** From now on it shows so much more. Less is what no clock of a process may do. */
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
