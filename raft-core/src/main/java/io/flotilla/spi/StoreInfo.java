package io.flotilla.spi;

/**
 * Log store statistics.
 *
 * @param commits synchronous commits since the store was opened
 * @param syncs device flushes for those commits; a lower bound if the store cannot observe them all
 * @param fileBytes the size on disk
 * @param liveBytes the bytes that are still needed
 */
public record StoreInfo(long commits, long syncs, long fileBytes, long liveBytes) {}
