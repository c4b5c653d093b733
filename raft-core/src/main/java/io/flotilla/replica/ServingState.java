package io.flotilla.replica;

/** Whether a replica's state machine keeps up with its group, as the host's readiness and placement see it. */
public enum ServingState {
    /** It has not caught up since the replica started. */
    CATCHING_UP,
    SERVING,
    /** It has fallen behind recently. */
    LAGGING,
    /** It has been behind for long. */
    BEHIND
}
