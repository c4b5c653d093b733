package io.flotilla.example.kv.http;

import io.flotilla.example.kv.api.Role;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * The handler of one method on one path. A GET route also serves HEAD.
 *
 * @param role the minimum role of the caller
 */
record Route(String method, String path, Role role, Handler handler) {
    /** Starts a request. If it throws, the request had no effect. */
    interface Handler {
        CompletableFuture<Response> handle(Request request) throws BadRequestException;
    }

    /** A GET route that responds synchronously. */
    static Route immediate(String path, Role role, Supplier<Response> response) {
        return new Route("GET", path, role, request -> CompletableFuture.completedFuture(response.get()));
    }

    /** Returns this route with a further step for its responses. */
    Route andThen(UnaryOperator<Response> step) {
        return new Route(method, path, role, request -> handler.handle(request).thenApply(step));
    }

    boolean isRead() {
        return method.equals("GET");
    }
}
