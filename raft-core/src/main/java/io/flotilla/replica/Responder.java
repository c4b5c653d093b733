package io.flotilla.replica;

import io.flotilla.FlotillaException;
import io.flotilla.request.Request;

/** Ends callers' requests. Called on a step worker's thread, within an iteration. */
public interface Responder {
    /** Returns a request to the router, which fails it or lets it wait for a leader. */
    void fail(Request request, FlotillaException cause);

    /** Runs {@code completing}, which completes callers' futures, on a thread for user code. */
    void runCallback(Runnable completing);
}
