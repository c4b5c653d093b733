package io.flotilla.request;

import io.flotilla.ProposalResult;
import io.flotilla.Routing;

/** A command on its way, and the future its caller holds. The one object per proposal that the engine makes. */
public final class Proposal extends TimedRequest<ProposalResult> {
    private final byte[] payload;

    private final Routing routing;

    /** @param payload a copy that belongs to the proposal */
    public Proposal(long groupId, byte[] payload, long timeoutNs, Routing routing) {
        super(groupId, timeoutNs);
        this.payload = payload;
        this.routing = routing;
    }

    /** The command; read only. */
    public byte[] payload() {
        return payload;
    }

    /** What to do where the replica does not lead. */
    public Routing routing() {
        return routing;
    }
}
