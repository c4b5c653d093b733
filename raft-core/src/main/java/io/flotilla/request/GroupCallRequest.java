package io.flotilla.request;

import io.flotilla.Routing;
import io.flotilla.codec.GroupCall;
import io.flotilla.codec.GroupCallCodec;
import org.jspecify.annotations.Nullable;

/** A {@link GroupCall} on its way to the host of the group's leader. */
public final class GroupCallRequest<R extends @Nullable Object> extends RoutedRequest<R> {
    private final GroupCall<R> call;
    private final int payloadBytes;

    /** @throws IllegalArgumentException if a name or address in the call is too long to be sent */
    public GroupCallRequest(long groupId, GroupCall<R> call, long timeoutNs, Routing routing) {
        super(groupId, timeoutNs, routing);
        this.call = call;
        this.payloadBytes = GroupCallCodec.length(call);
    }

    public GroupCall<R> call() {
        return call;
    }

    @Override
    int payloadBytes() {
        return payloadBytes;
    }
}
