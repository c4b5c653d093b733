package io.flotilla.statemachine;

/** Thrown when a long operation ends early because of its {@link StopSignal}. It does not count as a failure. */
public final class StoppedException extends Exception {
    public StoppedException() {
        super("stopped on request");
    }
}
