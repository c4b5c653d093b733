package io.flotilla.logdb.wal;

import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Simulates background work on one thread: a task runs at once, when it is awaited, or on demand. */
public final class LateTask implements Background {
    private final BooleanSupplier isLate;
    private @Nullable Runnable task;

    /** @param isLate decides for each task whether it is deferred */
    LateTask(BooleanSupplier isLate) {
        this.isLate = isLate;
    }

    /** Runs the pending task, if there is one. */
    void run() {
        Runnable now = task;
        task = null;
        if (now != null) {
            now.run();
        }
    }

    /** The process ends before the task has done anything. */
    public void forget() {
        task = null;
    }

    boolean isUnderWay() {
        return task != null;
    }

    @Override
    public void start(Runnable next) {
        run();
        task = next;
        if (!isLate.getAsBoolean()) {
            run();
        }
    }

    @Override
    public void await() {
        run();
    }

    @Override
    public void close() {
        run();
    }
}
