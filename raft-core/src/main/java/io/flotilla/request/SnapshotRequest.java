package io.flotilla.request;

import io.flotilla.SnapshotInfo;

/** A request to take a snapshot of the local replica. */
public final class SnapshotRequest extends TimedRequest<SnapshotInfo> {

    public SnapshotRequest(long groupId, long timeoutNs) {
        super(groupId, timeoutNs);
    }
}
