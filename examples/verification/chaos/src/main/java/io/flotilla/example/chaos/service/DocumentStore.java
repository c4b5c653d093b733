package io.flotilla.example.chaos.service;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.ClusterClient;
import io.flotilla.example.documents.DocumentsClient;
import io.flotilla.example.documents.DocumentsServer;
import io.flotilla.shards.Shards;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Blocking calls of the document store. Half of the names are in the shards, and half in plain groups. A failed call
 * throws a {@link CompletionException}. Thread safe.
 */
final class DocumentStore {
    private static final Duration TIMEOUT = Duration.ofSeconds(3);
    private static final long PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(50);

    private final DocumentsClient documents;
    private final ShardedKeys keys;

    DocumentStore(ClusterClient client, boolean hasEntities) {
        this.documents = new DocumentsClient(client, TIMEOUT);
        this.keys = new ShardedKeys(Shards.of(client), hasEntities);
    }

    ShardedKeys keys() {
        return keys;
    }

    void put(String name, String document) {
        if (isSharded(name)) {
            keys.put(name, document).join();
        } else {
            documents.put(name, document).join();
        }
    }

    void delete(String name) {
        byte[] key = name.getBytes(UTF_8);
        if (isSharded(name)) {
            keys.put(name, null).join();
        } else {
            documents
                    .caller()
                    .sessions()
                    .propose(DocumentsClient.groupOf(name), key, TIMEOUT)
                    .join();
        }
    }

    /** Returns null if there is no such document. */
    @Nullable
    String get(String name) {
        if (!isSharded(name)) {
            return documents.get(name).join().orElse(null);
        }
        return keys.get(name).join();
    }

    boolean serves(String name) {
        try {
            get(name);
            return true;
        } catch (CompletionException e) {
            return false;
        }
    }

    /** It uses a bit of the hash that does not select the plain group. */
    static boolean isSharded(String name) {
        return (name.hashCode() & DocumentsServer.GROUPS) != 0;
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
