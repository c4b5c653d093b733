package io.flotilla.config;

import io.flotilla.FlotillaException;

/**
 * A host's limits on snapshot transfers, which serve members that need compacted entries. Hosts take turns, and a
 * member that its group needs for a quorum goes first. The
 * chunks of incoming transfers take a quarter of {@link EngineConfig#maxBytesInMemory}, from 4 to 64 MiB.
 *
 * <p>While both counts equal their defaults, up to 64 transfers of at most 256 KiB do not count, and may take as much
 * memory again, up to 16 MiB. A slow link gets fewer of them. Their restores still count.
 *
 * @param sent the maximum number of concurrent outgoing transfers, 1 to 64; others queue
 * @param taken the maximum number of concurrent incoming transfers, and of state machines concurrently recovering from
 *     them, 1 to 64; a restore that is slow or hangs does not count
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
