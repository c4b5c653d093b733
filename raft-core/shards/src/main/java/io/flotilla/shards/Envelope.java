package io.flotilla.shards;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.FlotillaException;
import io.flotilla.LeaderInfo;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The first byte of every command and query, and of every answer. {@link Step} has the further commands of moves. An
 * answer without data is null.
 */
final class Envelope {
    /**
     * A user's command or query: the length of the routing key (u8), that key, the lowest byte of the repair count
     * under which a command may run, and the payload.
     */
    static final int USER = 1;
    /** A query for a {@link KeyPage}: the stored key at which it starts, and the most keys. */
    static final int LIST = 2;
    /** A query for the {@link ShardState} or the {@link ShardMap}. */
    static final int STATE = 3;
    /** A query for a {@link Report}. */
    static final int REPORT = 4;
    /** A query for the next {@link Step.Take}: the move, the hash, the offset, and the most bytes. */
    static final int PAGE = 5;
    /** To the map: the number of groups. */
    static final int RESIZE = 32;
    /** To the map: the number that it had when the caller saw the loss. */
    static final int ACCEPT_LOSS = 33;
    /** To the map: the version and the repair count that it must have, and its new content. */
    static final int REPLACE = 34;
    /** To the map: asks for a {@link Reconciliation}. */
    static final int RECONCILE = 35;
    /** To the map: {@link Survivors}. It also asks for a {@link Reconciliation}, but gives up no group. */
    static final int SURVIVORS = 36;

    private static final byte DATA = 0;
    private static final byte REFUSED = 1;
    private static final byte ERROR = 2;

    private Envelope() {}

    static byte[] user(byte[] key, byte[] payload) {
        return ByteBuffer.allocate(3 + key.length + payload.length)
                .put((byte) USER)
                .put((byte) key.length)
                .put(key)
                .put((byte) 0)
                .put(payload)
                .array();
    }

    /** Sets the repair count in the result of {@link #user}. */
    static void setRepairs(byte[] user, int repairs) {
        user[2 + Byte.toUnsignedInt(user[1])] = (byte) repairs;
    }

    /** What follows {@link #USER}, up to the payload. */
    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    record Header(byte[] key, byte repairs) {}

    static Header readHeader(Wire.Reader in) {
        byte[] key = in.bytes(in.unsignedByte());
        Wire.require(key.length > 0, "its routing key is empty");
        return new Header(key, (byte) in.unsignedByte());
    }

    static byte @Nullable [] answer(byte @Nullable [] data) {
        return data == null ? null : marked(DATA, data);
    }

    /** The group does not serve the key, or cannot do the step. Nothing has changed. */
    static byte[] refusal() {
        return new byte[] {REFUSED};
    }

    static byte[] error(String message) {
        return marked(ERROR, message.getBytes(UTF_8));
    }

    static boolean isRefusal(byte @Nullable [] answer) {
        return answer != null && answer.length == 1 && answer[0] == REFUSED;
    }

    /** Returns the data of an answer that is no refusal, and throws {@code InvalidRequest} for an error. */
    static byte @Nullable [] open(byte @Nullable [] answer) {
        if (answer == null) {
            return null;
        }
        byte[] rest = Arrays.copyOfRange(answer, Math.min(1, answer.length), answer.length);
        if (answer.length == 0 || answer[0] != DATA) {
            throw new FlotillaException.InvalidRequest(new String(rest, UTF_8));
        }
        return rest;
    }

    /** How often a group was repaired or restored before this term. */
    static int repairsOf(long term) {
        return new LeaderInfo(0, 0, "", term).repairCount();
    }

    private static byte[] marked(byte mark, byte[] data) {
        return ByteBuffer.allocate(1 + data.length).put(mark).put(data).array();
    }
}
