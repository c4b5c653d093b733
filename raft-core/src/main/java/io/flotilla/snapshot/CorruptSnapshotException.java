package io.flotilla.snapshot;

import java.io.IOException;

/** A snapshot is damaged, truncated, foreign, or of a newer release. */
public final class CorruptSnapshotException extends IOException {
    /** @param message what was found and what was expected */
    public CorruptSnapshotException(String message) {
        super(message);
    }
}
