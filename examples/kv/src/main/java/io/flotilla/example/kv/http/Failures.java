package io.flotilla.example.kv.http;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.example.kv.api.AccessRevokedException;
import io.flotilla.example.kv.api.Failure;
import io.flotilla.example.kv.api.HistoryGoneException;

/** Maps failures to HTTP error responses. */
final class Failures {
    private Failures() {}

    /** The response to a failed read, which never has an effect. */
    static Response ofRead(Throwable failure) {
        if (failure instanceof BadRequestException bad) {
            return Response.error(bad.status(), String.valueOf(bad.getMessage()), Outcome.NOT_APPLIED)
                    .withAllowHeader(bad.allowedMethods());
        }
        return toResponse(Failure.ofRead(failure));
    }

    /**
     * The response to a failed write. A write that was applied counts as a success even if its result is lost, because
     * the response does not need the result.
     */
    static Response ofWrite(Throwable failure) {
        return toResponse(Failure.ofWrite(failure));
    }

    static Response toResponse(Failure failure) {
        return failure.outcome() == Outcome.APPLIED
                ? Response.DONE
                : Response.error(status(failure), failure.message(), failure.outcome());
    }

    /** Stock clients repeat a request after 429 and 503, so only a failure without any effect gets those. */
    static int status(Failure failure) {
        int status = status(failure.cause());
        return (status == 429 || status == 503) && failure.outcome() != Outcome.NOT_APPLIED ? 504 : status;
    }

    private static int status(Throwable failure) {
        if (failure instanceof HistoryGoneException) {
            return 410;
        }
        if (failure instanceof AccessRevokedException) {
            return 401;
        }
        if (failure instanceof FlotillaException.ConfigChanged) {
            return 409;
        }
        if (failure instanceof FlotillaException.Unsupported) {
            return 501;
        }
        if (!(failure instanceof FlotillaException)) {
            return 500;
        }
        if (failure instanceof FlotillaException.InvalidRequest) {
            return 400;
        }
        if (failure instanceof FlotillaException.PayloadTooBig) {
            return 413;
        }
        if (failure instanceof FlotillaException.Busy) {
            return 429;
        }
        if (failure instanceof FlotillaException.DeadlineExceeded) {
            return 504;
        }
        return 503;
    }
}
