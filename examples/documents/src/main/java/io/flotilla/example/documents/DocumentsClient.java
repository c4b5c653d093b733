package io.flotilla.example.documents;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.GroupCaller;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Calls the document store through a client or a host. A document's name selects its group. Thread safe. */
public record DocumentsClient(GroupCaller caller, Duration timeout) {
    /** Stores a document exactly once. The name must have no line feed. */
    public CompletableFuture<?> put(String name, String document) {
        if (name.indexOf('\n') >= 0) {
            throw new IllegalArgumentException("a name must have no line feed");
        }
        return caller.propose(groupOf(name), (name + "\n" + document).getBytes(UTF_8), timeout);
    }

    /** A linearizable read. */
    public CompletableFuture<Optional<String>> get(String name) {
        return caller.query(groupOf(name), name.getBytes(UTF_8), timeout)
                .thenApply(found -> Optional.ofNullable(found).map(bytes -> new String(bytes, UTF_8)));
    }

    public static long groupOf(String name) {
        return 1L + Math.floorMod(name.hashCode(), DocumentsServer.GROUPS);
    }
}
