package io.flotilla.spi;

/**
 * The figures of a log store that limit the host's log budget.
 *
 * @param diskBytes the size that the store could reach: its files plus the free space; {@code Long.MAX_VALUE} if
 *     unknown
 * @param heapBytesPerBlock the average heap that the store's index takes for one entry block, at least 1
 */
public record StoreCapacity(long diskBytes, int heapBytesPerBlock) {
    /** The figures that are assumed for a store that reports none. */
    public static final StoreCapacity UNKNOWN = new StoreCapacity(Long.MAX_VALUE, 64);
}
