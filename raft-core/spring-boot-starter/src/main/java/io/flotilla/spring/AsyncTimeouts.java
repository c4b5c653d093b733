package io.flotilla.spring;

import io.flotilla.Outcome;
import jakarta.servlet.http.HttpServletResponse;
import org.springframework.core.annotation.Order;
import org.springframework.http.ProblemDetail;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.RestControllerAdvice;
import org.springframework.web.context.request.async.AsyncRequestTimeoutException;

/** Spring answers its own timeout with 503, although the call continues. Boot's advice for that has the order 0. */
@RestControllerAdvice
@Order(-1)
final class AsyncTimeouts {
    @ExceptionHandler
    ResponseEntity<ProblemDetail> answer(AsyncRequestTimeoutException timeout, HttpServletResponse response) {
        if (response.isCommitted()) {
            throw timeout;
        }
        return ProblemDetails.problem(504, timeout, Outcome.UNKNOWN);
    }
}
