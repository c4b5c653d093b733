package io.flotilla.replica;

import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Chooses where futures complete, and so where their callbacks run: on the configured executor, or on the current
 * thread.
 */
public final class Completions {
    private final @Nullable Executor executor;

    /** @param executor null for the current thread */
    public Completions(@Nullable Executor executor) {
        this.executor = executor;
    }

    boolean hasExecutor() {
        return executor != null;
    }

    /** Submits {@code completing} to the executor; false if there is no executor, or the executor throws. */
    public boolean trySubmit(Runnable completing) {
        if (executor == null) {
            return false;
        }
        try {
            executor.execute(completing);
            return true;
        } catch (Throwable e) { // an exception from the user's executor must not end an engine thread
            return false;
        }
    }
}
