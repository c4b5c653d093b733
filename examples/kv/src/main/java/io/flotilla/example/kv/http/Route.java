package io.flotilla.example.kv.http;

import io.flotilla.example.kv.api.Role;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * What one method does on one path. A GET route also serves HEAD.
 *
 * @param role the least that a caller needs
 */
record Route(String method, String path, Role role, Handler handler) {
    /** Starts a request. What it throws means that nothing was started. */
    interface Handler {
        CompletableFuture<Answer> answer(Request request) throws BadRequestException;
    }

    /** A GET route that answers at once. */
    static Route immediate(String path, Role role, Supplier<Answer> answer) {
        return new Route("GET", path, role, request -> CompletableFuture.completedFuture(answer.get()));
    }

    boolean isRead() {
        return method.equals("GET");
    }
}
