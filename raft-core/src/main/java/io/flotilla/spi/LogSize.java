package io.flotilla.spi;

/**
 * The size of a part of one replica's log.
 *
 * @param bytes the stored length of its entry blocks, at least 0
 * @param blocks the number of those blocks, at least 0
 */
public record LogSize(long bytes, long blocks) {}
