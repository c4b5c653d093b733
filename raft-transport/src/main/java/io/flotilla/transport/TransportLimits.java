package io.flotilla.transport;

import io.flotilla.transport.internal.DirectMemory;

/**
 * Size limits and timeouts of a transport. Times are in milliseconds and at least 1.
 *
 * @param maxQueuedBytes send queue size per peer, at least 1 MiB, also limited by {@link DirectMemory}. Control frames
 *     get {@link #CONTROL_RESERVE_BYTES} more
 * @param handshakeTimeoutMs time to complete a handshake, including TLS
 * @param frameTimeoutMs the longest time without progress on a connection, even if the peer seems only paused. A
 *     connection that is evidently dead is replaced after {@link io.flotilla.spi.TransportListener#progressTimeoutNs}
 * @param reconnectMinMs initial reconnect delay, doubled after each failure
 * @param reconnectMaxMs maximum reconnect delay
 * @param maxInbound maximum number of inbound connections
 * @param maxInboundPerAddress maximum number of pending inbound handshakes per remote address, 1..maxInbound
 */
public record TransportLimits(
        int maxQueuedBytes,
        int handshakeTimeoutMs,
        int frameTimeoutMs,
        int reconnectMinMs,
        int reconnectMaxMs,
        int maxInbound,
        int maxInboundPerAddress) {
    /** Extra queue space for control frames, so that votes and heartbeats pass a queue full of data. */
    public static final int CONTROL_RESERVE_BYTES = 4 << 20;

    /** 64 MiB queues, 10 s timeouts, reconnects after 50 ms to 1 s, 1,024 inbound connections, 256 per address. */
    public static final TransportLimits DEFAULT = new TransportLimits(64 << 20, 10_000, 10_000, 50, 1_000, 1_024, 256);

    private static final int LEAST_SILENCE_MS = 1_000;

    public TransportLimits {
        require(maxQueuedBytes >= 1 << 20, "maxQueuedBytes must be at least 1048576, not " + maxQueuedBytes);
        require(
                maxQueuedBytes <= Integer.MAX_VALUE - CONTROL_RESERVE_BYTES,
                "maxQueuedBytes must leave room for control frames: " + maxQueuedBytes);
        require(handshakeTimeoutMs >= 1, "handshakeTimeoutMs must be at least 1, not " + handshakeTimeoutMs);
        require(frameTimeoutMs >= 1, "frameTimeoutMs must be at least 1, not " + frameTimeoutMs);
        require(
                reconnectMinMs >= 1 && reconnectMaxMs >= reconnectMinMs,
                "reconnect delays must satisfy 1 <= min <= max, not " + reconnectMinMs + ", " + reconnectMaxMs);
        require(
                maxInboundPerAddress >= 1 && maxInbound >= maxInboundPerAddress,
                "inbound connections must satisfy 1 <= per address <= total, not " + maxInboundPerAddress + ", "
                        + maxInbound);
    }

    /** Returns a copy with the given timeouts, in milliseconds. */
    public TransportLimits withTimeouts(int handshakeMs, int frameMs) {
        return new TransportLimits(
                maxQueuedBytes, handshakeMs, frameMs, reconnectMinMs, reconnectMaxMs, maxInbound, maxInboundPerAddress);
    }

    /** Returns a copy with the given send queue size, in bytes. */
    public TransportLimits withMaxQueuedBytes(int bytes) {
        return new TransportLimits(
                bytes,
                handshakeTimeoutMs,
                frameTimeoutMs,
                reconnectMinMs,
                reconnectMaxMs,
                maxInbound,
                maxInboundPerAddress);
    }

    /** Returns a copy with the given inbound connection limits. */
    public TransportLimits withInbound(int inAll, int perAddress) {
        return new TransportLimits(
                maxQueuedBytes, handshakeTimeoutMs, frameTimeoutMs, reconnectMinMs, reconnectMaxMs, inAll, perAddress);
    }

    /**
     * The TCP user timeout. It is longer than {@link #frameTimeoutMs}, so that the frame timeout fires first and
     * reports a more specific reason.
     */
    int silenceTimeoutMs() {
        return (int) Math.min(Integer.MAX_VALUE, Math.max(LEAST_SILENCE_MS, 2L * frameTimeoutMs));
    }

    private static void require(boolean holds, String message) {
        if (!holds) {
            throw new IllegalArgumentException(message);
        }
    }
}
