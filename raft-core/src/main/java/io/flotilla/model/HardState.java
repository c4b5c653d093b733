package io.flotilla.model;

/**
 * A replica's persistent Raft state (Raft thesis, Figure 3.1) and a commit hint.
 *
 * @param term the latest term seen; initially 0
 * @param vote the replica voted for in {@code term}; 0 for none
 * @param commit the commit index at the time of writing; may lag the real one, but never exceeds it
 */
public record HardState(long term, long vote, long commit) {
    /** The state of a replica that never ran. */
    public static final HardState EMPTY = new HardState(0, 0, 0);
}
