package io.flotilla.request;

import io.flotilla.ProposalResult;
import io.flotilla.Routing;
import io.flotilla.model.EntryKind;
import org.jspecify.annotations.Nullable;

/** A command on its way, and the future its caller holds. The one object per proposal that the engine makes. */
public final class Proposal extends TimedRequest<ProposalResult> {
    /** The memory of a proposal's own objects, in bytes. Bounds the number of tiny proposals. */
    public static final int OVERHEAD_BYTES = 64;

    private final byte[] payload;

    private final Routing routing;
    private final byte kind;
    private final long admittedNs;
    /** The limit that counts this proposal; null if none does. Used by the thread that holds the proposal. */
    private @Nullable MemoryLimit charged;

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

    /** Returns the proposal that a request is or carries; null for other requests. */
    public static @Nullable Proposal of(Request request) {
        return request.future() instanceof Proposal proposal ? proposal : null;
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

    /** The bytes that this proposal counts against a limit. */
    public long weight() {
        return (long) payload.length + OVERHEAD_BYTES;
    }

    /**
     * Counts this proposal against {@code limit}, in place of any other. A replica can be replaced while a proposal is
     * queued, so the proposal has to remember which limit admitted it.
     *
     * @return false if it does not fit; no limit counts it then
     */
    public boolean chargeTo(MemoryLimit limit) {
        if (charged != limit) {
            release();
            charged = limit.admit(weight()) ? limit : null;
        }
        return charged != null;
    }

    /** Gives the bytes back to the limit that counts them, if any does. */
    public void release() {
        MemoryLimit limit = charged;
        if (limit != null) {
            limit.release(takeCharge());
        }
    }

    /** Leaves the release to the caller, which combines it for a whole batch. Returns the bytes to release. */
    public long takeCharge() {
        charged = null;
        return weight();
    }

    public long admittedNs() {
        return admittedNs;
    }
}
