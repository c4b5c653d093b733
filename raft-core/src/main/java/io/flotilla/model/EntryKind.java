package io.flotilla.model;

/** The kinds of log entry, as the byte that is stored. */
public final class EntryKind {
    /** The no-op entry that a new leader appends at the start of its term (Raft thesis §6.4). */
    public static final byte EMPTY = 0;
    /** A user's command. */
    public static final byte COMMAND = 1;
    /** An encoded {@link Membership}. */
    public static final byte MEMBERSHIP = 2;

    /** Opens or closes a client session, or carries a command of one. Requires {@link GroupFeatures#SESSIONS}. */
    public static final byte SESSION = 3;

    private EntryKind() {}

    /**
     * Returns whether this release supports the kind. Entries of other kinds come from a newer release and must not be
     * skipped.
     */
    public static boolean isKnown(byte kind) {
        return kind >= EMPTY && kind <= SESSION;
    }
}
