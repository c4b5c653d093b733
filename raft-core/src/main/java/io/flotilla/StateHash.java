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
     * Hashes the view and releases it. Called at most once, on a background thread while updates continue. If the host
     * closes first, the state machine must release the view when it is closed.
     *
     * @return 1 to 64 bytes that depend only on the replicated state
     */
    byte[] compute(StopSignal stop) throws Exception;
}
