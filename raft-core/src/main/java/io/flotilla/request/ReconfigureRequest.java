package io.flotilla.request;

import io.flotilla.model.Membership;
import io.flotilla.model.internal.MembershipEdit;

/** A membership change. Completes with the resulting membership. */
public final class ReconfigureRequest extends TimedRequest<Membership> {
    private final MembershipEdit edit;

    public ReconfigureRequest(long groupId, MembershipEdit edit, long timeoutNs) {
        super(groupId, timeoutNs);
        this.edit = edit;
    }

    public MembershipEdit edit() {
        return edit;
    }
}
