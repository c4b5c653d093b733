package io.flotilla.host.calls;

import io.flotilla.FlotillaException;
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

    /** A repeated query would run beside the first one, and be no faster. */
    @Override
    protected boolean hasLongAttempts() {
        GroupCall<?> sent = call;
        return sent instanceof GroupCall.Query;
    }

    /** A leader reports a timeout shortly before the deadline, so that its error arrives in time. */
    @Override
    protected boolean isLastFailure(FlotillaException failure) {
        return hasLongAttempts()
                && failure instanceof FlotillaException.DeadlineExceeded
                && remainingNs() <= requests.attemptTimeoutNs() / 2;
    }
}
