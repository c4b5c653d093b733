package io.flotilla.request;

import io.flotilla.model.MembershipEntry;

/** A linearizable read of a group's membership. */
public final class MembershipRequest extends TimedRequest<MembershipEntry> {
    public MembershipRequest(long groupId, long timeoutNs) {
        super(groupId, timeoutNs);
    }
}
