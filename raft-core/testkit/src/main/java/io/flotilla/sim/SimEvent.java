package io.flotilla.sim;

/** A scheduled event. Events at the same time run in the order in which they were scheduled. */
public abstract class SimEvent {
    long atNs;
    long sequence;

    /** Runs the event. The world's clock is at the event's time. */
    protected abstract void happen();
}
