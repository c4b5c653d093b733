package io.flotilla.request;

import org.jspecify.annotations.Nullable;

/** A leadership transfer on its way, and the future its caller holds. */
public final class TransferRequest extends TimedRequest<@Nullable Void> {
    private final long target;

    private final boolean forwarded;
    private boolean optional;

    /** @param forwarded it came from another host and goes no further */
    public TransferRequest(long groupId, long target, long timeoutNs, boolean forwarded) {
        super(groupId, timeoutNs);
        this.target = target;
        this.forwarded = forwarded;
    }

    /** Replica that shall lead. */
    public long target() {
        return target;
    }

    public boolean isForwarded() {
        return forwarded;
    }

    /** A transfer by the local leader that is refused unless the target is responsive, so that it blocks no writes. */
    public static TransferRequest optional(long groupId, long target, long timeoutNs) {
        TransferRequest request = new TransferRequest(groupId, target, timeoutNs, true);
        request.optional = true;
        return request;
    }

    public boolean isOptional() {
        return optional;
    }
}
