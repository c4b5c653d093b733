package io.flotilla.raft;

import java.util.Locale;

/** The roles of a replica. */
public enum RoleKind {
    FOLLOWER,
    PRE_CANDIDATE,
    CANDIDATE,
    LEADER,
    LEARNER,
    WITNESS;

    private final String describe = name().toLowerCase(Locale.ROOT);

    /** The name in lower case, as operators see it. */
    public String describe() {
        return describe;
    }
}
