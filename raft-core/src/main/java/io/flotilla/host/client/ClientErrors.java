package io.flotilla.host.client;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;

/** Classifies the errors of servers, and creates those of a client. */
final class ClientErrors {
    private ClientErrors() {}

    /** The final error of a lookup, for the calls that have waited for it. */
    static FlotillaException notApplied(Route route, FlotillaException cause) {
        return cause instanceof FlotillaException.GroupDestroyed
                ? new FlotillaException.GroupDestroyed(Outcome.NOT_APPLIED, route.groupId)
                : cause;
    }

    /** A server's error for the caller, to whom {@code Stopped} means that the client itself is closed. */
    static FlotillaException forCaller(RemoteCall call, FlotillaException cause) {
        return cause instanceof FlotillaException.Stopped
                ? lost(call, cause.outcome(), cause.getMessage() + "")
                : cause;
    }

    /** The error for a call whose server is gone. */
    static FlotillaException lost(RemoteCall call, Outcome outcome, String message) {
        return call.kind == RemoteCall.Kind.HOST
                ? new FlotillaException.Unavailable(outcome, message, null)
                : new FlotillaException.LeadershipLost(outcome, message);
    }

    /** What a call may have done, if it ends without a response. */
    static Outcome outcomeSoFar(RemoteCall call) {
        return call.sent && !call.isReadOnly() ? Outcome.UNKNOWN : Outcome.NOT_APPLIED;
    }

    /** @param outage why no server can be used; empty if one can */
    static FlotillaException timeout(RemoteCall call, String outage) {
        Route route = call.route;
        String message;
        if (call.connection != null && call.sent) {
            message = "no response from host " + call.connection.hostId()
                    + " before the deadline; the host may be down, or the group may be slow";
        } else if (!outage.isEmpty()) {
            message = outage;
        } else if (call.connection == null && route == null) {
            message = "the host was not connected before the deadline";
        } else if (call.connection == null && route != null && (route.leader == null || route.problem != null)) {
            return route.problem instanceof FlotillaException.Unavailable
                            || route.problem instanceof FlotillaException.Busy
                    ? new FlotillaException.DeadlineExceeded(
                            Outcome.NOT_APPLIED,
                            "no server could serve group " + call.groupId + ": " + route.problem.getMessage())
                    : new FlotillaException.NoLeader(call.groupId);
        } else {
            message = "earlier requests kept the connection busy until the deadline: nothing was sent; back off";
        }
        return new FlotillaException.DeadlineExceeded(outcomeSoFar(call), message);
    }

    static FlotillaException resultTooLarge(RemoteCall call, long index, int bytes) {
        String text = "its result of " + bytes + " bytes does not fit in this client's heap; raise the heap";
        String done =
                call.kind == RemoteCall.Kind.HOST ? "the service has run" : "the command was applied at index " + index;
        return call.isReadOnly()
                ? new FlotillaException.PayloadTooBig("a read has succeeded, but " + text)
                : new FlotillaException.ResultUnavailable(done + ", but " + text);
    }
}
