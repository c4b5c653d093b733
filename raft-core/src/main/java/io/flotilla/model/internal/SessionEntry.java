package io.flotilla.model.internal;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * The payload of an {@link EntryKind#SESSION} entry. Numbers are little endian.
 *
 * <pre>
 *  0  u8   operation: 1 open, 2 command, 3 close
 *  1  i64  session id: the index of the entry that opened it (0 in that entry)
 *  9  i64  random token, because an imported group issues the same indexes again; see {@link #newToken}
 * 17  i64  sequence number, from 1
 * 25  u16  distance back to the lowest sequence number whose result the client still needs
 * 27       the command
 * </pre>
 */
public final class SessionEntry {
    public static final byte OPEN = 1;
    public static final byte COMMAND = 2;
    public static final byte CLOSE = 3;
    public static final int HEADER_LENGTH = 27;
    /** A leader closes a managed session only after it has been unused for at least this long: 30 minutes. */
    public static final long MANAGED_IDLE_NS = 30 * 60_000_000_000L;

    private static final int ID_OFFSET = 1;
    private static final int TOKEN_OFFSET = 9;
    private static final int SEQUENCE_OFFSET = 17;
    private static final int DISTANCE_OFFSET = 25;
    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final VarHandle CHAR = MethodHandles.byteArrayViewVarHandle(char[].class, ByteOrder.LITTLE_ENDIAN);

    /** The low bits of the token of a session that may be closed once it is unused. Other tokens are random. */
    private static final long MANAGED_TAG = 0x6d616eL;

    private static final long TAG_MASK = (1L << 24) - 1;

    private SessionEntry() {}

    /** Makes a token from a random number. A managed session is one whose owner opens another if it is closed. */
    public static long newToken(long random, boolean isManaged) {
        return isManaged ? (random & ~TAG_MASK) | MANAGED_TAG : isManaged(random) ? random + 1 : random;
    }

    public static boolean isManaged(long token) {
        return (token & TAG_MASK) == MANAGED_TAG;
    }

    /** Returns an entry with a copy of {@code command} and no sequence number yet. */
    public static byte[] encode(byte operation, long sessionId, long token, byte[] command) {
        return encode(operation, sessionId, token, command, 0);
    }

    /** As above, but the entry starts at {@code offset} of the returned array. */
    public static byte[] encode(byte operation, long sessionId, long token, byte[] command, int offset) {
        byte[] bytes = new byte[offset + HEADER_LENGTH + command.length];
        bytes[offset] = operation;
        LONG.set(bytes, offset + ID_OFFSET, sessionId);
        LONG.set(bytes, offset + TOKEN_OFFSET, token);
        System.arraycopy(command, 0, bytes, offset + HEADER_LENGTH, command.length);
        return bytes;
    }

    public static void putSequence(byte[] bytes, int offset, long sequence, long lowestNeeded) {
        LONG.set(bytes, offset + SEQUENCE_OFFSET, sequence);
        CHAR.set(bytes, offset + DISTANCE_OFFSET, (char) (sequence - lowestNeeded));
    }

    /** Copies a command's header, and raises its sequence number by {@code later}. The lowest needed one stays. */
    static void copyHeader(byte[] source, int offset, int later, byte[] target, int targetOffset) {
        System.arraycopy(source, offset, target, targetOffset, SEQUENCE_OFFSET);
        LONG.set(target, targetOffset + SEQUENCE_OFFSET, sequence(source, offset) + later);
        CHAR.set(target, targetOffset + DISTANCE_OFFSET, (char) (distance(source, offset) + later));
    }

    /** Whether this is a command's header, from which those of {@code count} consecutive commands can be made. */
    public static boolean canStartRun(byte[] bytes, int offset, int count) {
        long sequence = sequence(bytes, offset);
        return bytes[offset] == COMMAND
                && sequence >= 1
                && sequence <= Long.MAX_VALUE - count
                && count <= Character.MAX_VALUE - distance(bytes, offset);
    }

    /** Whether {@code entry} is a command that may follow {@code count} commands under the header of {@code first}. */
    public static boolean continuesRun(byte[] first, int count, byte[] entry) {
        return operation(entry, 0, entry.length) == COMMAND
                && sessionId(entry, 0) == sessionId(first, 0)
                && token(entry, 0) == token(first, 0)
                && sequence(entry, 0) == sequence(first, 0) + count
                && lowestNeeded(entry, 0) >= lowestNeeded(first, 0);
    }

    private static int distance(byte[] bytes, int offset) {
        return (char) CHAR.get(bytes, offset + DISTANCE_OFFSET);
    }

    /** Returns the operation, or 0 if the payload is too short to have a header. */
    public static byte operation(byte[] bytes, int offset, int length) {
        return length < HEADER_LENGTH ? 0 : bytes[offset];
    }

    public static long sessionId(byte[] bytes, int offset) {
        return (long) LONG.get(bytes, offset + ID_OFFSET);
    }

    public static long token(byte[] bytes, int offset) {
        return (long) LONG.get(bytes, offset + TOKEN_OFFSET);
    }

    public static long sequence(byte[] bytes, int offset) {
        return (long) LONG.get(bytes, offset + SEQUENCE_OFFSET);
    }

    public static long lowestNeeded(byte[] bytes, int offset) {
        return sequence(bytes, offset) - distance(bytes, offset);
    }
}
