package io.flotilla.config;

import java.time.Duration;

/** The engine's fixed limits. */
public final class Limits {
    /**
     * The maximum frame size in bytes, including the outer header. Bounds the memory that a peer can make this host
     * allocate, and how long one frame delays another.
     */
    public static final int MAX_FRAME_BYTES = 1 << 20;

    /** The maximum control frame size in bytes. Fits the heartbeats of more than a thousand groups. */
    public static final int MAX_CONTROL_FRAME_BYTES = 1 << 20;

    /** The maximum handshake frame size in bytes. Small, because the peer is not identified yet. */
    public static final int MAX_HANDSHAKE_BYTES = 4096;

    /**
     * The default of {@link NodeHostConfig.Builder#maxMessageBytes}: the largest plain command that fits in one entry
     * and frame.
     */
    public static final int MAX_PAYLOAD_BYTES = MAX_FRAME_BYTES - 4096;

    /**
     * The largest session command in bytes that fits in one entry. Leaves room for a header, such as a condition,
     * around the largest plain payload.
     */
    public static final int MAX_SESSION_PAYLOAD_BYTES = MAX_PAYLOAD_BYTES + 64;

    /**
     * The maximum bytes of blocks in one AppendEntries (Replicate) message, unless a single block is larger. Half a
     * frame, which leaves space for other messages.
     */
    public static final int MAX_MESSAGE_BYTES = MAX_FRAME_BYTES / 2;

    /** The highest value of {@link NodeHostConfig.Builder#maxMessageBytes}. */
    public static final int MAX_LARGE_MESSAGE_BYTES = 64 << 20;

    /** The maximum number of members in a group. Bounds the size of membership entries and the cost of a heartbeat. */
    public static final int MAX_MEMBERS = 63;

    /** The maximum length of a deployment name or host id, in UTF-8 bytes. */
    public static final int MAX_NAME_BYTES = 255;

    /** Blocks of at least this many bytes go into frames by reference; smaller ones are copied. */
    public static final int REFERENCE_BLOCK_BYTES = 8192;

    /** The default size in bytes of a block of batched proposals. Further proposals go into additional blocks. */
    public static final int MAX_BLOCK_BYTES = 256 * 1024;

    /** The maximum length of a stored quarantine reason, in UTF-8 bytes. Longer reasons are truncated. */
    public static final int MAX_REASON_BYTES = 1024;

    /**
     * The maximum number of stuck threads that a pool replaces at a time, which bounds the cost of hanging code. The
     * pools for updates, lookups and snapshots replace up to 256.
     */
    public static final int MAX_REPLACED_THREADS = 8;

    /** The maximum request timeout. Longer timeouts are capped so that deadlines cannot overflow. */
    public static final Duration MAX_TIMEOUT = Duration.ofDays(1);

    /**
     * The maximum number of open sessions per group. Opening another evicts the least recently used. The limit is part
     * of the log format, so it is not configurable.
     */
    public static final int MAX_SESSIONS = 4096;

    /** The span of sequence numbers that a session can have in flight or repeat. Part of the log format. */
    public static final int SESSION_WINDOW = 1024;

    private Limits() {}
}
