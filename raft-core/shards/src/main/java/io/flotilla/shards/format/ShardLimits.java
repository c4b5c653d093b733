package io.flotilla.shards.format;

import io.flotilla.FlotillaException;
import java.time.Duration;

/**
 * The fixed limits of the API, and the sizes and times of moves, which only tests change.
 *
 * @param pageBytes the most bytes of one command; the rows of {@code StepSize} pages stop being served at once
 * @param partitionBytes the largest partition that moves
 * @param step the timeout of one call
 * @param destroyAfterMs how long a retired group keeps its sessions, for retries
 * @param suspensionMs how long a backup suspends the moves without a sign of life
 */
public record ShardLimits(int pageBytes, int partitionBytes, Duration step, long destroyAfterMs, long suspensionMs) {
    public static final int MAX_KEY_BYTES = 255;
    public static final int MAX_GROUPS = 1_024;
    public static final int MAX_PAGE_KEYS = 1_000;

    public static final ShardLimits DEFAULT =
            new ShardLimits(256 << 10, 16 << 20, Duration.ofSeconds(10), 600_000, 60_000);

    /** How long a backup's hold of the deliveries lasts without a renewal. */
    public long holdMs() {
        return suspensionMs / 3;
    }

    /** The heap that one call may need to list or delete the rows of its key. It is part of format 4. */
    public long heapBytesPerCall() {
        return 2L * partitionBytes;
    }

    public static void requireWithin(String name, int value, int most) {
        if (value < 1 || value > most) {
            throw new FlotillaException.InvalidRequest(name + " must be within 1.." + most + ", not " + value);
        }
    }
}
