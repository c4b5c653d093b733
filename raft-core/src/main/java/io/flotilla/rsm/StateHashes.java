package io.flotilla.rsm;

import java.util.ArrayList;
import java.util.List;

/**
 * The consistency hashes of one state machine, which must all end before it is closed. Thread safe.
 *
 * <p>A running hash delays the close. A hash that still waits for a thread does not wait any longer: the closing thread
 * runs it with its stop signal set, so that it releases its view of the state.
 */
final class StateHashes {
    private final List<Runnable> queued = new ArrayList<>();
    private int running;
    private boolean closing;

    /** Delays the close until {@link #leave}. Returns false if the state machine is already closing. */
    synchronized boolean enter() {
        if (closing) {
            return false;
        }
        running++;
        return true;
    }

    synchronized void leave() {
        running--;
    }

    /** Queues a hash. Call between {@link #enter} and {@link #leave}. */
    synchronized void add(Runnable hash) {
        queued.add(hash);
    }

    /** As {@link #enter}, for a queued hash. If this returns false, the closing thread runs the hash. */
    synchronized boolean take(Runnable hash) {
        return !closing && queued.remove(hash) && enter();
    }

    /** Lets no more hashes start. Returns whether none is running. */
    synchronized boolean beginClose() {
        closing = true;
        return running == 0;
    }

    /** Removes and returns the hashes that have not started. */
    synchronized List<Runnable> takeQueued() {
        List<Runnable> all = List.copyOf(queued);
        queued.clear();
        return all;
    }
}
