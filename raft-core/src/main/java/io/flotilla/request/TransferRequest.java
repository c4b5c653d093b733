package io.flotilla.request;

import org.jspecify.annotations.Nullable;

/** A leadership transfer. */
public final class TransferRequest extends TimedRequest<@Nullable Void> {
    private final long target;

    private final boolean forwarded;
    private boolean optional;
    private boolean urgent;

    /** @param forwarded whether the request came from another host, and so must not be forwarded again */
    public TransferRequest(long groupId, long target, long timeoutNs, boolean forwarded) {
        super(groupId, timeoutNs);
        this.target = target;
        this.forwarded = forwarded;
    }

    /** The replica that should become the leader. */
    public long target() {
        return target;
    }

    public boolean isForwarded() {
        return forwarded;
    }

    /**
     * Creates a transfer that the local leader refuses at once if the target cannot serve.
     */
    public static TransferRequest optional(long groupId, long target, long timeoutNs) {
        TransferRequest request = new TransferRequest(groupId, target, timeoutNs, true);
        request.optional = true;
        return request;
    }

    /** As {@link #optional}, for a leader that serves badly, and so does not wait for its {@link LeaderCalls}. */
    public static TransferRequest urgent(long groupId, long target, long timeoutNs) {
        TransferRequest request = optional(groupId, target, timeoutNs);
        request.urgent = true;
        return request;
    }

    public boolean isOptional() {
        return optional;
    }

    public boolean isUrgent() {
        return urgent;
    }
}
