package io.flotilla.request;

import io.flotilla.FlotillaException;

/**
 * Marks the threads that run an engine's agents, so that a blocking call on one of them throws instead of deadlocking.
 */
public final class EngineThreads {
    private static final ThreadLocal<Boolean> ENGINE = ThreadLocal.withInitial(() -> Boolean.FALSE);

    private EngineThreads() {}

    /** Marks the calling thread. */
    public static void markCurrentThread() {
        ENGINE.set(Boolean.TRUE);
    }

    /** Removes the mark. */
    public static void unmarkCurrentThread() {
        ENGINE.set(Boolean.FALSE);
    }

    /** @throws FlotillaException.WouldDeadlock on an engine thread */
    public static void requireNonEngineThread(String call) {
        if (ENGINE.get()) {
            throw new FlotillaException.WouldDeadlock(call);
        }
    }
}
