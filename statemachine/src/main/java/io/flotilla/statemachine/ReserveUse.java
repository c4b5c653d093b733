package io.flotilla.statemachine;

/**
 * How much of a state disk's reserve a command may use. A leader refuses the command unless a quorum of the reachable
 * voters has that much space. It decides only whether a command enters the log, and never what it does.
 */
public enum ReserveUse {
    /** For an ordinary command. It is refused when a disk reaches its reserve. */
    NONE,
    /** For a command that finishes work that was accepted earlier, and may add data. */
    HALF,
    /** For a command that frees space or operates the service. It leaves only the eighth that compactions need. */
    MOST
}
