package io.flotilla.engine.runtime;

import io.flotilla.spi.Clock;

/** The system's monotonic clock. No other class in the core reads it. */
public final class SystemClock implements Clock {
    @Override
    public long nanoTime() {
        return System.nanoTime();
    }
}
