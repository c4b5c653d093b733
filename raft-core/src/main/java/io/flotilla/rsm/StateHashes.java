package io.flotilla.rsm;

import java.util.ArrayList;
import java.util.List;

/**
 * The tasks that hash one state machine for consistency checks. All must end before the state machine is closed. Thread
 * safe.
 *
 * <p>A running task delays the close. A task that is still queued does not: the closing thread
 * runs it with its stop signal set, so that it releases its view of the state.
 */
final class StateHashes {
    private final List<Runnable> queued = new ArrayList<>();
    private int running;
    private boolean closing;

    /** Delays the close until {@link #allowClose}. Returns false if the state machine is already closing. */
    synchronized boolean tryDelayClose() {
        if (closing) {
            return false;
        }
        running++;
        return true;
    }

    synchronized void allowClose() {
        running--;
    }

    /** Queues a task that hashes the state. Call between {@link #tryDelayClose} and {@link #allowClose}. */
    synchronized void add(Runnable hash) {
        queued.add(hash);
    }

    /** As {@link #tryDelayClose}, for a queued task. If this returns false, the closing thread runs the task. */
    synchronized boolean tryStartQueued(Runnable hash) {
        return !closing && queued.remove(hash) && tryDelayClose();
    }

    /** Prevents new tasks from starting. Returns whether none is running. */
    synchronized boolean beginClose() {
        closing = true;
        return running == 0;
    }

    /** Removes and returns the tasks that have not started. */
    synchronized List<Runnable> takeQueued() {
        List<Runnable> all = List.copyOf(queued);
        queued.clear();
        return all;
    }
}
