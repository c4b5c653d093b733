package io.flotilla.snapshot;

import io.flotilla.FlotillaException;
import org.jspecify.annotations.Nullable;

/** A task that may save or restore a snapshot. Its pool judges it by its progress, because it may take long. */
public interface MeteredWork extends Runnable {
    /** The progress of the save or restore; null for a task that does neither. Thread safe. */
    default @Nullable SnapshotMeter meter() {
        return null;
    }

    /** A number that changes while the running task makes progress, so that it is not stuck. Thread safe. */
    default long progress() {
        SnapshotMeter meter = meter();
        return meter == null ? 0 : meter.bytes();
    }

    /** Called when the task is slow or stuck, and another thread has replaced the one that runs it. */
    default void releaseThread() {}

    /** Fails the task's requests, because it will not run or is no longer awaited. May overlap with {@link #run}. */
    void abandon(FlotillaException cause);
}
