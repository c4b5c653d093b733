package io.flotilla.engine.runtime;

import io.flotilla.config.EngineConfig;
import io.flotilla.config.Limits;

/** The limits on the heap that derive from {@link EngineConfig#maxBytesInMemory}, in bytes. */
public final class MemoryShares {
    /** The minimum byte limit, however small the setting is. It fits a few commands of the largest size. */
    private static final long MIN_BYTES = 4L * Limits.MAX_FRAME_BYTES;

    private static final long MAX_CHUNK_BYTES = 64 << 20;

    private MemoryShares() {}

    /** Byte limit for one step worker's in-memory log entries, excluding proposals. */
    public static long logEntries(EngineConfig config, InternalLimits limits) {
        return Math.min(limits.maxLogBytes(), Math.max(MIN_BYTES, config.maxBytesInMemory() / config.stepWorkers()));
    }

    /**
     * Byte limit for one step worker's queued frames that carry entries. A frame counts in full for each worker that it
     * has messages for.
     */
    public static long inboundFrames(EngineConfig config) {
        return Math.max(MIN_BYTES, config.maxBytesInMemory() / 4);
    }

    /** Byte limit for the snapshot chunks that the host has requested and not yet stored. */
    public static long snapshotChunks(EngineConfig config) {
        return Math.min(MAX_CHUNK_BYTES, Math.max(MIN_BYTES, config.maxBytesInMemory() / 4));
    }

    /** Byte limit for one step worker's responses that wait for credit. */
    public static long waitingResponses(EngineConfig config) {
        return Math.max(MIN_BYTES, config.maxBytesInMemory() / config.stepWorkers());
    }

    /** Byte limit for the cached results of all sessions on the host. */
    public static long sessionResults(EngineConfig config, InternalLimits limits) {
        return Math.min(limits.maxResultBytes(), Math.max(MIN_BYTES, config.maxBytesInMemory() / 4));
    }
}
