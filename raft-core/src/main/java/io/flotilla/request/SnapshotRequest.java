package io.flotilla.request;

import io.flotilla.SnapshotInfo;

/** A request to take a snapshot of the local replica. */
public final class SnapshotRequest extends TimedRequest<SnapshotInfo> {

    private final boolean keepsFile;

    /** @param keepsFile false if an on-disk state machine needs the file only until it is exported */
    public SnapshotRequest(long groupId, long timeoutNs, boolean keepsFile) {
        super(groupId, timeoutNs);
        this.keepsFile = keepsFile;
    }

    public boolean keepsFile() {
        return keepsFile;
    }
}
