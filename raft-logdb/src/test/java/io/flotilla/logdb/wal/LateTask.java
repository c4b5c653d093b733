package io.flotilla.logdb.wal;

import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** A background in one thread: a task runs at once, or when somebody waits for it, or when it is told to. */
public final class LateTask implements Background {
    private final BooleanSupplier isLate;
    private @Nullable Runnable task;

    /** @param isLate says of each task whether it does not run at once */
    LateTask(BooleanSupplier isLate) {
        this.isLate = isLate;
    }

    /** Runs the task that is under way, if there is one. */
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
