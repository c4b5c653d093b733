package io.flotilla.codec;

import io.flotilla.config.Limits;
import org.jspecify.annotations.Nullable;

/** The frame types of protocol version 1, each with its size limit. */
public enum FrameType {
    /** The first frame from each side of a connection: the sender's identity, versions and features. */
    HANDSHAKE(1, Limits.MAX_HANDSHAKE_BYTES, true),
    /** Rejects a handshake. The connection is then closed. */
    HANDSHAKE_REFUSED(2, Limits.MAX_HANDSHAKE_BYTES, true),
    /** Raft messages that include entries. */
    MESSAGES(3, Limits.MAX_FRAME_BYTES, false),
    /** Raft messages without entries: votes, acks, heartbeats. */
    CONTROL(4, Limits.MAX_CONTROL_FRAME_BYTES, true),
    /** Requests forwarded for clients. */
    REQUEST(5, Limits.MAX_FRAME_BYTES, false),
    /** Answers to forwarded requests. */
    RESPONSE(6, Limits.MAX_FRAME_BYTES, false),
    /** Host-level messages, such as store incarnations and liveness. */
    HOST(7, Limits.MAX_CONTROL_FRAME_BYTES, true),
    /** Reserved, and never sent. Hibernation uses records of HOST and REQUEST frames. */
    ASLEEP(8, Limits.MAX_CONTROL_FRAME_BYTES, true),
    /** Asks for a receipt for the data frames before it, and so must not overtake them. */
    RECEIPT_REQUEST(9, Limits.MAX_HANDSHAKE_BYTES, false),
    /** Confirms that data frames have arrived. */
    RECEIPT(10, Limits.MAX_HANDSHAKE_BYTES, true);

    private static final FrameType[] BY_CODE = values();

    private final int code;
    private final int maxBytes;
    private final boolean control;

    FrameType(int code, int maxBytes, boolean control) {
        this.code = code;
        this.maxBytes = maxBytes;
        this.control = control;
    }

    /** The type with this code, or null when this version knows none. */
    public static @Nullable FrameType of(int code) {
        return code >= 1 && code <= BY_CODE.length ? BY_CODE[code - 1] : null;
    }

    /** The byte on the wire. */
    public int code() {
        return code;
    }

    /** The size limit of a frame of this type, including the outer header. */
    public int maxBytes() {
        return maxBytes;
    }

    /** True if frames of this type overtake queued data. */
    public boolean isControl() {
        return control;
    }
}
