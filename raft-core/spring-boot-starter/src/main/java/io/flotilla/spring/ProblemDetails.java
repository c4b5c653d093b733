package io.flotilla.spring;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.json.JsonCodecException;
import io.flotilla.statemachine.CommandFailedException;
import jakarta.servlet.http.HttpServletResponse;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.ProblemDetail;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.RestControllerAdvice;

/** Answers the library's errors as problem details (RFC 9457). The application's own handlers come first. */
@RestControllerAdvice
final class ProblemDetails {
    private static final Logger LOG = LoggerFactory.getLogger(ProblemDetails.class);

    /** Spring also calls this for a cause of {@code thrown}. Throwing it again leaves it to Spring's defaults. */
    @ExceptionHandler({FlotillaException.class, JsonCodecException.class, CommandFailedException.class})
    ResponseEntity<ProblemDetail> answer(Exception thrown, HttpServletResponse response) throws Exception {
        Throwable error = thrown;
        while ((error instanceof CompletionException || error instanceof ExecutionException)
                && error.getCause() != null) {
            error = error.getCause();
        }
        // A response that has begun must break, so that the caller sees that it is incomplete.
        if (response.isCommitted()) {
            throw thrown;
        } else if (error instanceof FlotillaException known) {
            return problem(statusOf(known), known, known.outcome());
        } else if (error instanceof JsonCodecException) {
            return problem(400, error, Outcome.NOT_APPLIED);
        } else if (error instanceof CommandFailedException) {
            return problem(500, error, Outcome.NOT_APPLIED);
        }
        throw thrown;
    }

    private static int statusOf(FlotillaException error) {
        if (error instanceof FlotillaException.RequestIdReused) {
            return 422;
        } else if (error instanceof FlotillaException.InvalidRequest) {
            return 400;
        } else if (error instanceof FlotillaException.PermissionDenied) {
            return 403;
        } else if (error instanceof FlotillaException.PayloadTooBig) {
            return 413;
        } else if (error instanceof FlotillaException.Rejected
                || error instanceof FlotillaException.MembershipChanged
                || error instanceof FlotillaException.ConfigChanged) {
            return 409;
        } else if (!isTemporary(error) || error.outcome() == Outcome.APPLIED) {
            return 500;
        }
        // Proxies and clients repeat a request after a 503, which is safe only if it had no effect.
        return error.outcome() == Outcome.NOT_APPLIED ? 503 : 504;
    }

    /** {@code Unsupported} is temporary, because it ends with the rolling upgrade that causes it. */
    private static boolean isTemporary(FlotillaException error) {
        return error instanceof FlotillaException.Busy
                || error instanceof FlotillaException.DeadlineExceeded
                || error instanceof FlotillaException.LeadershipLost
                || error instanceof FlotillaException.NoLeader
                || error instanceof FlotillaException.NotLeader
                || error instanceof FlotillaException.SessionExpired
                || error instanceof FlotillaException.Stopped
                || error instanceof FlotillaException.Unavailable
                || error instanceof FlotillaException.UnknownGroup
                || error instanceof FlotillaException.Unsupported;
    }

    static ResponseEntity<ProblemDetail> problem(int status, Throwable error, Outcome outcome) {
        if (status == 500) {
            LOG.error("a call to Flotilla has failed", error);
        } else {
            LOG.debug("a call to Flotilla has failed with status {}", status, error);
        }
        // The message of a server's error can name hosts, paths and other callers' keys.
        String detail = switch (status) {
            case 500 -> "The call has failed; see the server's log.";
            case 503 -> "The service is unavailable, and the call had no effect; repeat it later.";
            case 504 -> "The call may have taken effect; repeat it only with the same request id.";
            default -> String.valueOf(error.getMessage());
        };
        ProblemDetail problem = ProblemDetail.forStatusAndDetail(HttpStatusCode.valueOf(status), detail);
        problem.setProperty("error", error.getClass().getSimpleName());
        problem.setProperty("outcome", outcome.name());
        if (error instanceof FlotillaException.Rejected rejection) {
            problem.setProperty("code", rejection.code());
        }
        ResponseEntity.BodyBuilder answer = ResponseEntity.status(status);
        return (status == 503 ? answer.header(HttpHeaders.RETRY_AFTER, "1") : answer).body(problem);
    }
}
