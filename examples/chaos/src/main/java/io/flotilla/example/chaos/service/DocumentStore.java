package io.flotilla.example.chaos.service;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.ClusterClient;
import io.flotilla.example.documents.DocumentsClient;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** Blocking calls of the document store. A failed call throws a {@link CompletionException}. Thread safe. */
final class DocumentStore {
    private static final Duration TIMEOUT = Duration.ofSeconds(3);
    private static final long PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(50);

    private final DocumentsClient documents;

    DocumentStore(ClusterClient client) {
        this.documents = new DocumentsClient(client, TIMEOUT);
    }

    void put(String name, String document) {
        documents.put(name, document).join();
    }

    void delete(String name) {
        documents
                .caller()
                .sessions()
                .propose(DocumentsClient.groupOf(name), name.getBytes(UTF_8), TIMEOUT)
                .join();
    }

    /** Returns null if there is no such document. */
    @Nullable
    String get(String name) {
        return documents.get(name).join().orElse(null);
    }

    /** As {@link #get}, but it retries failures until {@code untilNs}. */
    @Nullable
    String getWithRetries(String name, long untilNs) throws IOException {
        String failure = "the time was up";
        while (System.nanoTime() - untilNs < 0) {
            try {
                return get(name);
            } catch (CompletionException e) {
                failure = String.valueOf(e.getCause());
                LockSupport.parkNanos(PAUSE_NS);
            }
        }
        throw new IOException("cannot read " + name + ": " + failure);
    }
}
