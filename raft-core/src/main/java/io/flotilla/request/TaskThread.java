package io.flotilla.request;

import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** A thread of a pool for user code, which the pool can leave to a slow lookup. Thread safe. */
public interface TaskThread {
    /**
     * Gives this thread's place to another thread, and lets the running task continue or end without its lookup. The
     * thread then ends, or becomes a spare. The caller must keep the lookup from returning during this call.
     *
     * @param beforeHandOver runs only on success, while the task is still this thread's
     * @return tells whether the lookup's state machine is stopping; null if the task cannot do without the lookup
     */
    @Nullable
    BooleanSupplier tryDetach(Runnable beforeHandOver);
}
