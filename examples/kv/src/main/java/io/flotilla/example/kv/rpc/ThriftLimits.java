package io.flotilla.example.kv.rpc;

import io.flotilla.example.kv.server.ClientTimeouts;
import io.flotilla.example.kv.store.KvCommand;

/**
 * Limits on Thrift clients.
 *
 * @param frameBytes maximum size of a call
 * @param depth maximum nesting of unknown arguments, which are skipped
 * @param connections maximum open connections; beyond this the longest-idle one is closed, or the new one if none is
 *     idle
 */
public record ThriftLimits(int frameBytes, int depth, int connections, ClientTimeouts timeouts) {
    /**
     * Fits the largest key and value with a margin, so that a slightly oversized value gets the specific error instead
     * of a frame error.
     */
    private static final int FRAME_BYTES = KvCommand.MAX_KEY_BYTES + KvCommand.MAX_VALUE_BYTES + 64 * 1024;

    /** The limits of a node. There is no idle timeout, because stock clients in a pool do not reconnect. */
    public static final ThriftLimits DEFAULT =
            new ThriftLimits(FRAME_BYTES, 16, 1024, new ClientTimeouts(20_000, ClientTimeouts.UNLIMITED, 40_000));

    public ThriftLimits withTimeouts(ClientTimeouts other) {
        return new ThriftLimits(frameBytes, depth, connections, other);
    }

    public ThriftLimits withConnections(int count) {
        return new ThriftLimits(frameBytes, depth, count, timeouts);
    }
}
