package io.flotilla.logdb.wal;

/** Runs one task at a time concurrently with the writer, on a thread or under the simulator. Called by the writer. */
interface Background extends AutoCloseable {
    /** Begins a task, once the one before has ended. */
    void start(Runnable task);

    /** Returns when no task is under way; what they did is seen from then on. */
    void await();

    /** Ends: waits for the task that is under way. */
    @Override
    void close();
}
