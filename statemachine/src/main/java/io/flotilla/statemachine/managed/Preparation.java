package io.flotilla.statemachine.managed;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The query by which a leader lets a {@link Preparing} state machine replace proposed commands. The lookup never
 * overlaps an update, and sees all commands of earlier terms. If the lookup throws, the proposals fail.
 *
 * <p>Replacements enter the log in their order and in this term, or never. A session can still skip one. Any command
 * can also reach the log unprepared. So applying a replacement must check everything that preparing has assumed.
 */
public interface Preparation {
    /** The value of {@link #oldestTicket} if no replacement is pending. */
    long NO_TICKET = Long.MAX_VALUE;

    long term();

    /** The group time now, which no replacement's timestamp precedes; 0 while group time stands still. */
    long timeMs();

    /** Each replacement of this term with a lower ticket has been applied, or never will be. */
    long oldestTicket();

    /**
     * Moves to the next command. Returns false after the last one, and when the batch has used up its time or memory.
     * The commands that a session has had before are left out.
     */
    boolean next();

    /** Returns a new read-only view of the current command. */
    ByteBuffer command();

    /** Where a command is among those of its session. */
    record Position(long session, long sequence, long lowestUnanswered) {}

    /** The position of the current command; null if it has no session. */
    default @Nullable Position position() {
        return null;
    }

    /**
     * Puts other bytes into the log in place of the current command.
     *
     * @param command at most {@code Limits.MAX_PAYLOAD_BYTES}; the engine owns the array afterwards
     * @param ticket a sequence number, above all earlier ones of this term
     * @param heldBytes the heap that the state machine keeps for the replacement until that is applied
     */
    void replace(byte[] command, long ticket, long heldBytes);
}
