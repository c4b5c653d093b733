package io.flotilla.sim;

/**
 * A scheduled event. Events at the same time run in the order in which they were scheduled.
 *
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know the standard tag @hidden
public abstract class SimEvent {
    long atNs;
    long sequence;

    /** Runs the event. The world's clock is at the event's time. */
    protected abstract void happen();
}
