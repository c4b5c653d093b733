package io.flotilla.spi;

import org.agrona.concurrent.Agent;

/**
 * An agent that schedules its next run. {@code doWork} does a bounded amount of work and returns the amount; 0 means
 * that the agent is idle until it is woken or {@link #nextDeadlineNs} is reached.
 */
public interface EngineAgent extends Agent {
    /**
     * Returns the {@link Clock#nanoTime} at which {@code doWork} must run even without a wake-up;
     * {@code Long.MAX_VALUE} for never.
     */
    default long nextDeadlineNs() {
        return Long.MAX_VALUE;
    }
}
