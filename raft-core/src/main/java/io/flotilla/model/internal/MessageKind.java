package io.flotilla.model.internal;

import org.jspecify.annotations.Nullable;

/**
 * The kinds of {@link Message}, with the properties that the codec, the protocol and the simulator need.
 *
 * <p>To add a kind, add a record in {@link Message}, a constant here with the next code, its fields in {@code
 * codec.MessageLayout} and {@code codec.MessageDecoder}, and its handler in {@code raft.Role}. An omission fails the
 * build: switches over this enum have no {@code default}, and {@code MessageKindTest} covers all constants.
 */
public enum MessageKind {
    PRE_VOTE(1, 56, false),
    PRE_VOTE_RESPONSE(2, 41, false),
    REQUEST_VOTE(3, 57, false),
    VOTE_RESPONSE(4, 41, false),
    REPLICATE(5, 64, true),
    REPLICATE_ACK(6, 48, false),
    REPLICATE_REJECT(7, 64, false),
    HEARTBEAT(8, 56, true),
    HEARTBEAT_RESPONSE(9, 48, false),
    READ_INDEX_REQUEST(10, 48, false),
    READ_INDEX_RESPONSE(11, 56, true),
    TIMEOUT_NOW(12, 40, true),
    MATCHED_BY_ALL(13, 48, true),
    REMOVED(14, 48, false),
    INVITE(15, 48, true),
    SNAPSHOT_OFFER(16, 72, true),
    LAG_REPORT(17, 57, false);

    private static final MessageKind[] BY_CODE = values();

    private final int code;
    private final int length;
    private final boolean fromLeader;

    MessageKind(int code, int length, boolean fromLeader) {
        this.code = code;
        this.length = length;
        this.fromLeader = fromLeader;
    }

    /** The kind with this code, or null when this version knows none. */
    public static @Nullable MessageKind of(int code) {
        return code >= 1 && code <= BY_CODE.length ? BY_CODE[code - 1] : null;
    }

    /** The byte on the wire. */
    public int code() {
        return code;
    }

    /** The encoded length of one message. For a {@link Message.Replicate}, it excludes the blocks. */
    public int length() {
        return length;
    }

    /**
     * Whether a message of this kind with a higher term identifies the leader of that term. Non-leaders also send
     * {@link Message.ReadIndexResponse}, as a rejection, but only in the requester's own term.
     */
    public boolean isFromLeader() {
        return fromLeader;
    }
}
