package io.flotilla.engine.runtime;

import io.flotilla.config.EngineConfig;
import io.flotilla.config.Limits;

/** The limits on the heap that derive from {@link EngineConfig#maxBytesInMemory}, in bytes. */
public final class MemoryShares {
    /** Leaves room for a few commands of the largest size, however small the setting is. */
    private static final long MIN_BYTES = 4L * Limits.MAX_FRAME_BYTES;

    private MemoryShares() {}

    /** The log entries of one step worker, other than proposals. */
    public static long logEntries(EngineConfig config, InternalLimits limits) {
        return Math.min(limits.maxLogBytes(), Math.max(MIN_BYTES, config.maxBytesInMemory() / config.stepWorkers()));
    }

    /** The frames with entries that wait for one step worker. A frame counts in full for each worker that it has messages for. */
    public static long inboundFrames(EngineConfig config) {
        return Math.max(MIN_BYTES, config.maxBytesInMemory() / 4);
    }

    /** The cached results of all sessions on the host. */
    public static long sessionResults(EngineConfig config) {
        return Math.max(MIN_BYTES, config.maxBytesInMemory() / 4);
    }
}
