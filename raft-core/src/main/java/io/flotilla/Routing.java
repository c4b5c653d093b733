package io.flotilla;

/** How a host handles a raw proposal when it does not run the group's leader. */
public enum Routing {
    /**
     * Forward to the leader's host, after waiting for a leader if none is known. A proposal that may have been applied
     * is never resent.
     */
    FORWARD,
    /** As {@link #FORWARD}, but fail immediately with {@link FlotillaException.NoLeader} if no leader is known. */
    FORWARD_OR_FAIL,
    /**
     * Do not forward. Fail with {@link FlotillaException.NotLeader}, with {@link FlotillaException.NoLeader} if no
     * leader is known, or with {@link FlotillaException.UnknownGroup} if there is no local replica.
     */
    LOCAL_ONLY
}
