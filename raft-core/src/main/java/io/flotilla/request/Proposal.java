package io.flotilla.request;

import io.flotilla.ProposalResult;
import io.flotilla.Routing;
import io.flotilla.config.Limits;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.SessionEntry;

/** A command for a group's log. It is the only object that the leader's host allocates for each proposal. */
public sealed class Proposal extends RoutedRequest<ProposalResult>
        permits FencedProposal, PreparedProposal, SessionAttempt {
    private final byte[] payload;
    private final byte kind;
    private boolean usesReserve;
    private long submittedNs;

    /**
     * @param kind an {@link EntryKind}
     * @param payload a copy that belongs to the proposal
     * @param submittedNs a value of {@link Measurements#now}; ignored if {@link #setSubmittedNs} follows
     */
    public Proposal(long groupId, byte kind, byte[] payload, long timeoutNs, Routing routing, long submittedNs) {
        super(groupId, timeoutNs, routing);
        this.kind = kind;
        this.submittedNs = submittedNs;
        this.payload = payload;
    }

    /** The array whose end, from {@link #offset} on, is the payload; read only. Of a run, it has the first command. */
    public byte[] payload() {
        return payload;
    }

    /** 0, or {@link io.flotilla.model.internal.EntryBlockBuilder#HEADROOM} if the array can become a block. */
    public int offset() {
        return 0;
    }

    /** The length of the payload in bytes, without a session header. */
    public int commandLength() {
        return payload.length - offset() - (kind == EntryKind.SESSION ? SessionEntry.HEADER_LENGTH : 0);
    }

    /** The {@link SessionEntry#operation}; 0 for another kind of entry. */
    public final byte sessionOperation() {
        return kind == EntryKind.SESSION ? SessionEntry.operation(payload, offset(), payload.length - offset()) : 0;
    }

    /** The number of log entries that it becomes, unless it is large. */
    public final int count() {
        Run run = run();
        return run == null ? 1 : run.count();
    }

    /** The total length of the payloads of those entries, in bytes. */
    public final int entriesLength() {
        Run run = run();
        return run == null ? payload.length - offset() : run.commands().entriesLength();
    }

    /** Whether the command fits neither in one entry nor in one frame. */
    public boolean isLarge() {
        return commandLength()
                > (kind == EntryKind.SESSION ? Limits.MAX_SESSION_PAYLOAD_BYTES : Limits.MAX_PAYLOAD_BYTES);
    }

    public boolean opensSession() {
        return sessionOperation() == SessionEntry.OPEN;
    }

    /** Whether it has the first command of a session, whose caller has already waited for the opening. */
    public boolean followsOpening() {
        return sessionOperation() == SessionEntry.COMMAND && SessionEntry.sequence(payload, offset()) == 1;
    }

    /** Whether a caller closes its managed session, which would otherwise expire. */
    public boolean isClosingByCaller() {
        return sessionOperation() == SessionEntry.CLOSE
                && !(this instanceof FencedProposal)
                && SessionEntry.isManaged(SessionEntry.token(payload, offset()));
    }

    public byte kind() {
        return kind;
    }

    /** Whether its caller lets it use half of the state disks' reserve. */
    public boolean usesReserve() {
        return usesReserve;
    }

    /** Only for a session entry. Call this before the proposal is queued. */
    public void setUsesReserve(boolean value) {
        usesReserve = value;
    }

    public long submittedNs() {
        return submittedNs;
    }

    /** Call this before the proposal is queued. */
    public void setSubmittedNs(long nowNs) {
        submittedNs = nowNs;
    }

    @Override
    int payloadBytes() {
        return payload.length - offset();
    }
}
