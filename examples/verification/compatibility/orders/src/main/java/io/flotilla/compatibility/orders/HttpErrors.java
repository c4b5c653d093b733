package io.flotilla.compatibility.orders;

import io.flotilla.FlotillaException;
import io.flotilla.json.JsonCodecException;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import org.springframework.http.converter.HttpMessageNotReadableException;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.RestControllerAdvice;

/** After a 503, the caller repeats its request with the same {@code Idempotency-Key}. */
@RestControllerAdvice
class HttpErrors {
    /** Throws if an export has begun, so that its connection breaks, and the caller sees that it is incomplete. */
    @ExceptionHandler({FlotillaException.class, JsonCodecException.class, HttpMessageNotReadableException.class})
    void answer(RuntimeException e, HttpServletResponse response) throws IOException {
        boolean mayPass = e instanceof FlotillaException && !(e instanceof FlotillaException.InvalidRequest);
        response.sendError(e instanceof FlotillaException.RequestIdReused ? 422 : mayPass ? 503 : 400, e.getMessage());
    }
}
