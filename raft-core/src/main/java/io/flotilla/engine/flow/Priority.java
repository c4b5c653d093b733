package io.flotilla.engine.flow;

/** The two classes of data that share a link. Each has a guaranteed share, and {@link #FRESH} gets the rest first. */
public enum Priority {
    /** Data that a caller waits for: entries for members that are caught up, forwarded requests and their results. */
    FRESH,
    /** Entries for members that lag, snapshots, and large results. */
    BULK
}
