package io.flotilla.request;

import io.flotilla.ProposalResult;
import io.flotilla.Routing;
import io.flotilla.model.EntryKind;

/** A command on its way, and the future its caller holds. The one object per proposal that the engine makes. */
public final class Proposal extends TimedRequest<ProposalResult> {
    private final byte[] payload;

    private final Routing routing;
    private final byte kind;
    private final long admittedNs;

    /** @param payload a copy that belongs to the proposal */
    public Proposal(long groupId, byte[] payload, long timeoutNs, Routing routing) {
        this(groupId, EntryKind.COMMAND, payload, timeoutNs, routing, 0);
    }

    /**
     * @param kind an {@link EntryKind}, or {@link io.flotilla.codec.GroupCall#KIND}
     * @param admittedNs a value of {@link Measurements#now}
     */
    public Proposal(long groupId, byte kind, byte[] payload, long timeoutNs, Routing routing, long admittedNs) {
        super(groupId, timeoutNs);
        this.kind = kind;
        this.admittedNs = admittedNs;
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

    public byte kind() {
        return kind;
    }

    public long admittedNs() {
        return admittedNs;
    }
}
