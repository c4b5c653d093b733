package io.flotilla.engine.flow;

/** The kinds of work that cause control traffic, and so take turns on a congested link. */
public enum Turn {
    /** An election, or the check of a sleeping group's peers, up to the group's new support agreements. */
    ELECTION(8),
    /** The ReadIndex request or quorum confirmation for one batch of reads. */
    READ(1),
    /** A heartbeat, ReadIndex request or lag report whose predecessor may still be queued. */
    REPEAT(1);

    /** About how many messages the work sends to each peer. */
    final int messages;

    Turn(int messages) {
        this.messages = messages;
    }
}
