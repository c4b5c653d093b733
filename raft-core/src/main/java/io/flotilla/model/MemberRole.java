package io.flotilla.model;

import java.util.Locale;

/** The current or target role of a group member. */
public enum MemberRole {
    /** Stores the log, votes, and can become leader. */
    VOTER,
    /** Receives the log but does not vote (Raft thesis §4.2.1). */
    LEARNER,
    /** Votes and holds no data. */
    WITNESS,
    /** Is being removed. Counts toward its previous quorums until the membership change completes. */
    LEAVING;

    /** Returns the role's name for use in messages. */
    public String words() {
        return name().toLowerCase(Locale.ROOT);
    }
}
