package io.flotilla.snapshot;

import java.io.IOException;

/** The snapshot storage is full or has failed. The state machine is not at fault. */
public final class SnapshotStorageException extends IOException {
    /** @param cause what the storage threw */
    public SnapshotStorageException(Throwable cause) {
        super("the snapshot storage failed: " + cause, cause);
    }
}
