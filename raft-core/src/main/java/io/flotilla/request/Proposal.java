package io.flotilla.request;

import io.flotilla.ProposalResult;
import io.flotilla.Routing;
import io.flotilla.model.EntryKind;

/** A command for a group's log. It is the only object that the leader's host allocates for each proposal. */
public sealed class Proposal extends RoutedRequest<ProposalResult> permits FencedProposal {
    private final byte[] payload;
    private final byte kind;
    private final long submittedNs;

    /**
     * @param kind an {@link EntryKind}
     * @param payload a copy that belongs to the proposal
     * @param submittedNs a value of {@link Measurements#now}
     */
    public Proposal(long groupId, byte kind, byte[] payload, long timeoutNs, Routing routing, long submittedNs) {
        super(groupId, timeoutNs, routing);
        this.kind = kind;
        this.submittedNs = submittedNs;
        this.payload = payload;
    }

    /** The command; read only. */
    public byte[] payload() {
        return payload;
    }

    public byte kind() {
        return kind;
    }

    public long submittedNs() {
        return submittedNs;
    }

    @Override
    int payloadBytes() {
        return payload.length;
    }
}
