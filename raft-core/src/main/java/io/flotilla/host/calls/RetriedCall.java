package io.flotilla.host.calls;

import io.flotilla.FlotillaException;
import io.flotilla.Routing;
import io.flotilla.codec.GroupCall;
import io.flotilla.request.GroupCallRequest;
import org.jspecify.annotations.Nullable;

/** Repeats a {@link GroupCall} until the group's leader has answered it. */
public final class RetriedCall<R extends @Nullable Object> extends RetriedRequest<R> {
    /** With less time than this, a query that still waits is not sent again. */
    private static final long MIN_WAIT_NS = 120_000_000L;

    private final GroupCall<R> call;
    /** Set if the leader has said shortly before the deadline that the query waits. */
    private FlotillaException.@Nullable StillWaiting waiting;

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
        boolean isNearEnd = hasLongAttempts() && remainingNs() <= requests.attemptTimeoutNs() / 2;
        if (isNearEnd && failure instanceof FlotillaException.StillWaiting answer) {
            waiting = answer;
            return remainingNs() <= MIN_WAIT_NS;
        }
        return isNearEnd && failure instanceof FlotillaException.DeadlineExceeded;
    }

    /** The last attempt of a query that waits can be shorter than a round trip. */
    @Override
    protected FlotillaException finalError(FlotillaException last) {
        return waiting != null && last instanceof FlotillaException.DeadlineExceeded ? waiting : super.finalError(last);
    }
}
