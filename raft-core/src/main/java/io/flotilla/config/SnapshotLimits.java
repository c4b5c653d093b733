package io.flotilla.config;

import io.flotilla.FlotillaException;

/**
 * A host's limits on snapshot transfers, which serve members that need compacted entries. Groups take turns. The
 * chunks of incoming transfers take at most half of {@link EngineConfig#maxBytesInMemory}, and at most 64 MiB.
 *
 * @param sent the maximum number of concurrent outgoing transfers, 1 to 64; others queue
 * @param taken the maximum number of concurrent incoming transfers, and of state machines concurrently recovering from
 *     them, 1 to 64
 * @param bytesPerSecond the total bandwidth of outgoing transfers, at least 65,536; {@code Long.MAX_VALUE} for no limit
 */
public record SnapshotLimits(int sent, int taken, long bytesPerSecond) {
    /** Defaults suitable for a small server: two transfers in each direction and no bandwidth limit. */
    public static final SnapshotLimits DEFAULT = new SnapshotLimits(2, 2, Long.MAX_VALUE);

    private static final int MOST = 64;
    private static final long LEAST_BYTES_PER_SECOND = 65_536;

    public SnapshotLimits {
        if (sent < 1 || sent > MOST || taken < 1 || taken > MOST || bytesPerSecond < LEAST_BYTES_PER_SECOND) {
            throw new FlotillaException.InvalidRequest(
                    "the limits on concurrent snapshot transfers (sent, taken) must each be within 1.." + MOST
                            + ", and bytesPerSecond at least " + LEAST_BYTES_PER_SECOND + ", not " + sent + ", " + taken
                            + " and " + bytesPerSecond);
        }
    }
}
