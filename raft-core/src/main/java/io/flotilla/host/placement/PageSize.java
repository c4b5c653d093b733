package io.flotilla.host.placement;

/**
 * Sizes the pages of a {@link HostReport}. All hosts answer a poll at once, and pulses cannot overtake a page. So a
 * page grows only while its transfer takes less than a round trip, beyond which a larger one gains little. Each poll
 * starts with the smallest size, because the link may have changed since the last.
 *
 * <p>A poll fetches about 140 bytes for each replica, and each batch of moves waits for one poll.
 */
final class PageSize {
    static final int MIN_BYTES = 16 << 10;
    static final int MAX_BYTES = 512 << 10;

    /** A link may pass a short burst much faster than a long one. */
    private static final double MAX_GROWTH = 4;
    /** The transfer time that any link is allowed, however short its round trip. */
    private static final long MIN_TRANSFER_NS = 10_000_000;

    private static final int TRANSFERS_PER_ELECTION_TIMEOUT = 8;

    private PageSize() {}

    /**
     * The size of the page after one of {@code bytes}.
     *
     * @param elapsedNs the time from that page's request to its arrival
     * @param roundTripNs the round trip without a queue; 0 if it is unknown
     */
    static int next(int bytes, long elapsedNs, long roundTripNs, long electionTimeoutNs) {
        long targetNs =
                Math.min(Math.max(MIN_TRANSFER_NS, roundTripNs), electionTimeoutNs / TRANSFERS_PER_ELECTION_TIMEOUT);
        double growth = Math.min(MAX_GROWTH, (double) targetNs / Math.max(1, elapsedNs - roundTripNs));
        return clamp((long) (bytes * growth));
    }

    static int clamp(long bytes) {
        return (int) Math.max(MIN_BYTES, Math.min(MAX_BYTES, bytes));
    }
}
