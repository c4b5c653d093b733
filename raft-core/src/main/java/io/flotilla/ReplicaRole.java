package io.flotilla;

/** What a replica is doing. {@link GroupInfo#role} is the name in lower case. Later releases may add constants. */
public enum ReplicaRole {
    /** A voter that follows a leader, or waits for one. */
    FOLLOWER,
    /** A voter that is asking for pre-votes. */
    PRE_CANDIDATE,
    /** A voter that is asking for votes. */
    CANDIDATE,
    /** The leader. */
    LEADER,
    /** A full replica without a vote. */
    LEARNER,
    /** A member that stores no payloads. */
    WITNESS,
    /** Started, but not active yet, or waiting for a newer version of the application. */
    WAITING,
    /** Restoring its state machine from another member's snapshot. */
    INSTALLING,
    /**
     * Disabled by its own failure until it is {@linkplain Groups#resume resumed} or {@linkplain Groups#rebuild
     * rebuilt}.
     */
    QUARANTINED,
    /** Disabled by a failure of its host, or by a conflicting bootstrap. */
    FAILED,
    /** No longer a member of its group. */
    REMOVED
}
