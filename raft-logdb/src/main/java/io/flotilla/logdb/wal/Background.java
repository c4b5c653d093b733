package io.flotilla.logdb.wal;

/** Runs one task at a time concurrently with the writer, on a thread or under the simulator. Called by the writer. */
interface Background extends AutoCloseable {
    /** Starts a task once the previous one has ended. */
    void start(Runnable task);

    /** Waits until no task is running. The effects of all earlier tasks are then visible to the caller. */
    void await();

    /** Waits for the running task, and shuts down. */
    @Override
    void close();
}
