package io.flotilla.model;

/** How a group compresses its log entries and snapshots. */
public enum Compression {
    /** No compression; the default. */
    NONE,
    /** The LZ4 block format. */
    LZ4
}
