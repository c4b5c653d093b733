package io.flotilla.engine.routing;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.codec.HostResponse;

/** Converts a {@link FlotillaException} to and from the code, outcome and message sent to the forwarding host. */
public final class ForwardedFailure {
    private static final int NO_LEADER = 1;
    private static final int BUSY = 2;
    private static final int DEADLINE = 3;
    private static final int LEADERSHIP_LOST = 4;
    private static final int STOPPED = 5;
    private static final int UNAVAILABLE = 6;
    private static final int INVALID = 7;
    private static final int RESULT_UNAVAILABLE = 8;
    private static final int SESSION_EXPIRED = 9;
    private static final int UNSUPPORTED = 10;
    private static final int DESTROYED = 11;
    private static final int MEMBERSHIP_CHANGED = 12;
    private static final int LOOKUP_FAILED = 13;
    private static final int TOO_BIG = 14;
    private static final int PERMISSION_DENIED = 15;
    private static final int UNKNOWN_GROUP = 16;
    private static final int STILL_WAITING = 17;

    private ForwardedFailure() {}

    public static HostResponse.Failed toResponse(long requestId, Throwable cause) {
        if (!(cause instanceof FlotillaException failure)) {
            return new HostResponse.Failed(requestId, UNAVAILABLE, Outcome.UNKNOWN, String.valueOf(cause));
        }
        return new HostResponse.Failed(
                requestId, codeOf(failure), failure.outcome(), String.valueOf(failure.getMessage()));
    }

    /** As {@link #toResponse}, with the codes that only clients and the callers of services get. */
    public static HostResponse.Failed toClientResponse(long requestId, FlotillaException failure) {
        int code = codeOf(failure);
        if (failure instanceof FlotillaException.PermissionDenied) {
            code = PERMISSION_DENIED;
        } else if (failure instanceof FlotillaException.UnknownGroup) {
            code = UNKNOWN_GROUP;
        }
        return new HostResponse.Failed(requestId, code, failure.outcome(), String.valueOf(failure.getMessage()));
    }

    private static int codeOf(FlotillaException failure) {
        if (failure instanceof FlotillaException.NoLeader || failure instanceof FlotillaException.NotLeader) {
            return NO_LEADER;
        } else if (failure instanceof FlotillaException.Busy) {
            return BUSY;
        } else if (failure instanceof FlotillaException.StillWaiting) {
            return STILL_WAITING;
        } else if (failure instanceof FlotillaException.DeadlineExceeded) {
            return DEADLINE;
        } else if (failure instanceof FlotillaException.LeadershipLost) {
            return LEADERSHIP_LOST;
        } else if (failure instanceof FlotillaException.Stopped) {
            return STOPPED;
        } else if (failure instanceof FlotillaException.Unavailable) {
            return UNAVAILABLE;
        } else if (failure instanceof FlotillaException.ResultUnavailable) {
            return RESULT_UNAVAILABLE;
        } else if (failure instanceof FlotillaException.SessionExpired) {
            return SESSION_EXPIRED;
        } else if (failure instanceof FlotillaException.Unsupported) {
            return UNSUPPORTED;
        } else if (failure instanceof FlotillaException.GroupDestroyed) {
            return DESTROYED;
        } else if (failure instanceof FlotillaException.MembershipChanged) {
            return MEMBERSHIP_CHANGED;
        } else if (failure instanceof FlotillaException.LookupFailed) {
            return LOOKUP_FAILED;
        } else if (failure instanceof FlotillaException.PayloadTooBig) {
            return TOO_BIG;
        }
        return INVALID;
    }

    /** The error of a service, which may concern any group, so that only its message can name that. */
    public static FlotillaException toServiceException(HostResponse.Failed failed) {
        return switch (failed.code()) {
            case NO_LEADER -> FlotillaException.NoLeader.remote(failed.message());
            case DESTROYED -> FlotillaException.GroupDestroyed.remote(failed.outcome(), failed.message());
            default -> toException(failed, 0);
        };
    }

    public static FlotillaException toException(HostResponse.Failed failed, long groupId) {
        Outcome outcome = failed.outcome();
        String message = failed.message();
        return switch (failed.code()) {
            case NO_LEADER -> new FlotillaException.NoLeader(groupId);
            case BUSY -> new FlotillaException.Busy(message);
            case DEADLINE -> new FlotillaException.DeadlineExceeded(outcome, message);
            case STILL_WAITING -> new FlotillaException.StillWaiting(message);
            case LEADERSHIP_LOST -> new FlotillaException.LeadershipLost(outcome, message);
            case STOPPED -> new FlotillaException.Stopped(outcome, message);
            case INVALID -> new FlotillaException.InvalidRequest(message);
            case RESULT_UNAVAILABLE -> new FlotillaException.ResultUnavailable(message);
            case SESSION_EXPIRED -> new FlotillaException.SessionExpired(outcome, message);
            case UNSUPPORTED -> new FlotillaException.Unsupported(message);
            case DESTROYED -> new FlotillaException.GroupDestroyed(outcome, groupId);
            case MEMBERSHIP_CHANGED -> new FlotillaException.MembershipChanged(outcome, message);
            case LOOKUP_FAILED -> FlotillaException.LookupFailed.remote(message);
            case TOO_BIG -> new FlotillaException.PayloadTooBig(message);
            case PERMISSION_DENIED -> new FlotillaException.PermissionDenied(message);
            case UNKNOWN_GROUP -> FlotillaException.UnknownGroup.remote(message);
            default -> new FlotillaException.Unavailable(outcome, message, null);
        };
    }
}
