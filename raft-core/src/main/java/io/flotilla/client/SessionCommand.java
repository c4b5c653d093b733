package io.flotilla.client;

import io.flotilla.FlotillaException;
import io.flotilla.config.Limits;
import io.flotilla.model.internal.SessionEntry;
import java.nio.ByteBuffer;

/** A command with its session and sequence number, from {@link Session#prepare}. Immutable. */
public final class SessionCommand {
    /** The group id, big endian, followed by the log entry's payload. */
    private final byte[] bytes;

    private SessionCommand(byte[] bytes) {
        this.bytes = bytes;
    }

    /**
     * Restores a command from a copy of {@code bytes}, for example in another process.
     *
     * @throws FlotillaException.InvalidRequest if they do not have the format of {@link #toBytes}
     */
    public static SessionCommand fromBytes(byte[] bytes) {
        int length = bytes.length - Long.BYTES;
        if (SessionEntry.operation(bytes, Long.BYTES, length) != SessionEntry.COMMAND
                || length > SessionEntry.HEADER_LENGTH + Limits.MAX_LARGE_MESSAGE_BYTES) {
            throw new FlotillaException.InvalidRequest("these " + bytes.length
                    + " bytes are not a session command; pass the result of SessionCommand.toBytes");
        }
        return new SessionCommand(bytes.clone());
    }

    /** Returns the command as a new array that can be stored or sent to another process. */
    public byte[] toBytes() {
        return bytes.clone();
    }

    /** Returns the group of the session. */
    public long groupId() {
        return ByteBuffer.wrap(bytes).getLong();
    }

    /** Returns the id of the session: the index of the entry that opened it. */
    public long sessionId() {
        return SessionEntry.sessionId(bytes, Long.BYTES);
    }

    /** Returns the number of the command within its session, from 1. */
    public long sequence() {
        return SessionEntry.sequence(bytes, Long.BYTES);
    }

    @Override
    public String toString() {
        return "command " + sequence() + " of session " + sessionId() + " in group " + groupId();
    }
}
