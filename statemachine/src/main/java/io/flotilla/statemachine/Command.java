package io.flotilla.statemachine;

import org.agrona.DirectBuffer;

/**
 * A committed command, as a view into the log's buffer. The object and its buffer are valid only during the call that
 * received them; copy any data that you keep.
 */
public interface Command {
    /** The command's log index: at least 1, and strictly increasing within a group. */
    long index();

    /**
     * The term of the leader that appended the command. It is at least 1 for commands from the engine, and never
     * decreases.
     */
    default long term() {
        return 0;
    }

    /**
     * The group time at which the leader appended the command, in milliseconds; 0 unless the state machine is a
     * {@link TimedStateMachine}.
     */
    default long timeMs() {
        return 0;
    }

    /**
     * The application version that the group required at this command's index; 0 if it required none. It is the same on
     * every replica, never decreases within a log, and is at most the version of this host. All commands of a batch
     * have the same one.
     */
    default int applicationVersion() {
        return 0;
    }

    /** The buffer that contains the payload. Do not modify it. */
    DirectBuffer buffer();

    /** Where the payload begins in {@link #buffer()}. */
    int offset();

    /** Length of the payload in bytes; may be 0. */
    int length();

    /** A copy of the payload that the caller owns. */
    default byte[] copyBytes() {
        byte[] bytes = new byte[length()];
        buffer().getBytes(offset(), bytes);
        return bytes;
    }
}
