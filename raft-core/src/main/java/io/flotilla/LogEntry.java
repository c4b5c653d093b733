package io.flotilla;

/**
 * A committed log entry, as returned by {@link Reads#log} and {@link Reads#subscribe}. Two instances are equal only if
 * they share their array.
 *
 * @param index the index of the entry
 * @param term the term of the entry
 * @param type what the entry holds
 * @param command the proposed bytes, owned by the caller; empty unless the entry is a command
 * @param sessionId the session of a command; 0 for a raw proposal, and for other entries
 * @param sequence the session command's sequence number; otherwise 0
 * @param nextPosition the position from which a subscription continues after this entry
 */
@SuppressWarnings("ArrayRecordComponent") // documented above
public record LogEntry(
        long index, long term, Type type, byte[] command, long sessionId, long sequence, LogPosition nextPosition) {
    /** The kinds of log entry. */
    public enum Type {
        /** A command that the state machine has applied. A subscription delivers every command with this type. */
        COMMAND,
        /**
         * One attempt of a session command, from {@link Reads#log}. The state machine skipped it if it is a duplicate
         * or had expired.
         */
        SESSION_COMMAND,
        /** A step of a membership change, or a change of the group's features. */
        MEMBERSHIP,
        /** A leader's empty entry, a timer, or the opening or closing of a session. */
        INTERNAL
    }
}
