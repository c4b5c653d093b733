package io.flotilla.request;

import io.flotilla.FlotillaException;
import org.jspecify.annotations.Nullable;

/**
 * Marks the threads that run an engine's agents, so that a blocking call on one of them throws instead of deadlocking.
 */
public final class EngineThreads {
    private static final ThreadLocal<Boolean> ENGINE = ThreadLocal.withInitial(() -> Boolean.FALSE);
    private static final ThreadLocal<@Nullable TaskThread> TASK_THREAD = new ThreadLocal<>();

    private EngineThreads() {}

    /** The calling thread, if it belongs to a pool for user code; otherwise null. */
    public static @Nullable TaskThread taskThread() {
        return TASK_THREAD.get();
    }

    public static void setTaskThread(@Nullable TaskThread thread) {
        TASK_THREAD.set(thread);
    }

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
