package io.flotilla.host.calls;

import io.flotilla.Routing;
import io.flotilla.codec.GroupCall;
import io.flotilla.request.GroupCallRequest;
import org.jspecify.annotations.Nullable;

/** Repeats a {@link GroupCall} until the group's leader has answered it. */
public final class RetriedCall<R extends @Nullable Object> extends RetriedRequest<R> {
    private final GroupCall<R> call;

    public RetriedCall(RequestPort requests, long groupId, GroupCall<R> call, Effect effect) {
        super(requests, groupId, effect);
        this.call = call;
    }

    @Override
    protected GroupCallRequest<R> newAttempt(long timeoutNs) {
        return new GroupCallRequest<>(groupId, call, timeoutNs, Routing.FORWARD);
    }

    @Override
    protected int requestBytes() {
        GroupCall<?> sent = call;
        return sent instanceof GroupCall.Query query ? query.query().length : 0;
    }
}
