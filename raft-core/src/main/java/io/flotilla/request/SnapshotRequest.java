package io.flotilla.request;

import io.flotilla.SnapshotInfo;

/** Someone wants the present state of a replica's machine to be saved. */
public final class SnapshotRequest extends TimedRequest<SnapshotInfo> {

    public SnapshotRequest(long groupId, long timeoutNs) {
        super(groupId, timeoutNs);
    }
}
