package io.flotilla.model.internal;

import io.flotilla.model.GroupFeatures;
import io.flotilla.model.Membership;

/** The kinds of log entry, as the byte that is stored. */
public final class EntryKind {
    /** The no-op entry that starts a term (Raft thesis §6.4), or tests the disks before joint consensus. */
    public static final byte EMPTY = 0;
    /** A user's command. */
    public static final byte COMMAND = 1;
    /** An encoded {@link Membership}. */
    public static final byte MEMBERSHIP = 2;

    /** Opens or closes a client session, or carries a command of one. Requires {@link GroupFeatures#SESSIONS}. */
    public static final byte SESSION = 3;

    /** A timer. Its payload is only a timestamp. This kind and the next two require {@link GroupFeatures#TIME}. */
    public static final byte TIMER = 16;
    /** The payload of a {@link #COMMAND}, followed by a timestamp. */
    public static final byte TIMED_COMMAND = 17;
    /** The payload of a {@link #SESSION} entry, followed by a timestamp. */
    public static final byte TIMED_SESSION = 19;

    /** A part of a {@link LargeCommand}. This kind and the tails require {@link GroupFeatures#LARGE_COMMANDS}. */
    public static final byte PART = 4;

    /**
     * Added to a command or session kind, with or without a timestamp, for the last entry of a {@link LargeCommand}.
     */
    private static final int TAIL = 8;

    private EntryKind() {}

    /**
     * Returns whether this release supports the kind. Entries of other kinds come from a newer release and must not be
     * skipped.
     */
    public static boolean isKnown(byte kind) {
        return (kind >= EMPTY && kind <= PART) || isTail(kind) || timestampLength(kind) > 0;
    }

    /** Returns whether the kind is a user's command outside a session, with or without a timestamp. */
    public static boolean isCommand(byte kind) {
        return kind == COMMAND || kind == TIMED_COMMAND;
    }

    /** Returns whether the kind is a session entry, with or without a timestamp. */
    public static boolean isSession(byte kind) {
        return kind == SESSION || kind == TIMED_SESSION;
    }

    /**
     * Returns the length of the timestamp that ends a payload of this kind: 8 bytes, or 0 if there is none. The
     * timestamp is the group time in milliseconds, little endian.
     */
    public static int timestampLength(byte kind) {
        return kind == TIMER || (kind & ~TAIL) == TIMED_COMMAND || (kind & ~TAIL) == TIMED_SESSION ? Long.BYTES : 0;
    }

    /** Returns whether the kind is the last entry of a {@link LargeCommand}. */
    public static boolean isTail(byte kind) {
        return (kind & TAIL) != 0 && (isCommand(joined(kind)) || isSession(joined(kind)));
    }

    /** Returns whether the kind is a part or the tail of a {@link LargeCommand}. */
    public static boolean isInRun(byte kind) {
        return kind == PART || isTail(kind);
    }

    /** Returns the kind of the command that a tail ends. Other known kinds are returned unchanged. */
    public static byte joined(byte kind) {
        return (byte) (kind & ~TAIL);
    }

    static byte tailOf(byte kind) {
        return (byte) (kind | TAIL);
    }
}
