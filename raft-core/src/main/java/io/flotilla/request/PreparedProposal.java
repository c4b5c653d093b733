package io.flotilla.request;

import io.flotilla.Routing;

/**
 * Takes the place of a proposal in its leader's queue, with the payload that the state machine has prepared. No caller
 * waits for this object: appending or discarding it gives the original back. Owned by the step worker.
 */
public final class PreparedProposal extends Proposal {
    private final Proposal original;
    private final long ticket;
    private final long heldBytes;
    private final ProposalLimit limit;

    /**
     * Counts the payload and {@code otherBytes} against {@code limit}, even if they exceed it.
     *
     * @param deadlineNs until when it may wait to be appended
     */
    public PreparedProposal(
            Proposal original, byte[] payload, long ticket, long otherBytes, ProposalLimit limit, long deadlineNs) {
        super(original.groupId(), original.kind(), payload, deadlineNs, Routing.LOCAL_ONLY, 0);
        start(0);
        this.original = original;
        this.ticket = ticket;
        this.heldBytes = payload.length + otherBytes;
        this.limit = limit;
        limit.overdraw(heldBytes);
    }

    public Proposal original() {
        return original;
    }

    public long ticket() {
        return ticket;
    }

    /** The bytes that count against the limit beside the original's permit. Its batch releases them. */
    public long heldBytes() {
        return heldBytes;
    }

    /** Returns the proposal that a caller waits for, and frees the memory of a prepared payload. */
    public static Proposal discard(Proposal queued) {
        if (queued instanceof PreparedProposal prepared) {
            prepared.limit.release(prepared.heldBytes);
            return prepared.original;
        }
        return queued;
    }
}
