package io.flotilla.statemachine;

/** Thrown by a state machine to abandon a snapshot. The request fails as aborted, and the replica keeps running. */
public final class SnapshotAbortedException extends Exception {
    /** @param reason reported to the caller that requested the snapshot */
    public SnapshotAbortedException(String reason) {
        super(reason);
    }
}
