package io.flotilla.example.kv.rpc;

import io.flotilla.example.kv.server.Patience;
import io.flotilla.example.kv.store.KvCommand;

/**
 * What a client may use of the front end.
 *
 * @param frameBytes longest call
 * @param depth how deep arguments that are not known may be nested; they are skipped
 * @param connections open at once; beyond this the longest-idle one is closed, or the new one if none is idle
 * @param patience how long a client may take
 */
public record ThriftLimits(int frameBytes, int depth, int connections, Patience patience) {
    /** A call takes the longest key and value, and some more: what is only a little too long is refused as such, and not as a frame. */
    private static final int FRAME_BYTES = KvCommand.MAX_KEY_BYTES + KvCommand.MAX_VALUE_BYTES + 64 * 1024;

    /** The limits of a node. There is no idle timeout, because stock clients in a pool do not reconnect. */
    public static final ThriftLimits DEFAULT =
            new ThriftLimits(FRAME_BYTES, 16, 1024, new Patience(20_000, Patience.UNLIMITED, 40_000));

    /** The same with other times. */
    public ThriftLimits withPatience(Patience other) {
        return new ThriftLimits(frameBytes, depth, connections, other);
    }

    /** The same with another number of connections. */
    public ThriftLimits withConnections(int count) {
        return new ThriftLimits(frameBytes, depth, count, patience);
    }
}
