package io.flotilla;

import io.flotilla.statemachine.StopSignal;

/**
 * A state machine's state at one log index, ready to be hashed for {@link Groups#checkConsistency}.
 *
 * <p>The engine calls {@code lookup(StateHash.QUERY)} between two updates. The lookup returns either the hash as
 * {@code byte[]}, or for a large state an instance of this interface that holds a stable view of it.
 */
@FunctionalInterface
public interface StateHash {
    /** The query, to be compared by identity. */
    Object QUERY = new Object();

    /**
     * Hashes the view and releases it. Called once, normally on a background thread while updates continue. The state
     * machine is not closed until this method has returned, so check {@code stop} often: that signal is set when the
     * check times out or the replica stops, possibly before the call. The result is then ignored.
     *
     * @return 1 to 64 bytes that depend only on the replicated state
     * @throws Exception to have this replica listed in {@link ConsistencyReport#failures}; the replica keeps running
     */
    byte[] compute(StopSignal stop) throws Exception;
}
