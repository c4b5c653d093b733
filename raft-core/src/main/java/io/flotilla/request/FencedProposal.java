package io.flotilla.request;

import io.flotilla.Routing;

/** A proposal that only the local replica may append, and only as the leader of one term. It is never forwarded. */
public final class FencedProposal extends Proposal {
    private final long term;

    public FencedProposal(long groupId, long term, byte kind, byte[] payload, long timeoutNs, long submittedNs) {
        super(groupId, kind, payload, timeoutNs, Routing.LOCAL_ONLY, submittedNs);
        this.term = term;
    }

    public long term() {
        return term;
    }
}
