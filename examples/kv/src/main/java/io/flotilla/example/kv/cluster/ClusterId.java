package io.flotilla.example.kv.cluster;

import static java.util.Objects.requireNonNull;

import io.flotilla.example.kv.store.KvBatch;
import io.flotilla.example.kv.store.KvValue;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The random number that ties a cursor to its cluster, because two clusters can have the same name. It is stored in
 * group 0 at first use, and never changes. Backups omit it, so a restored cluster has a new one. Thread safe.
 */
public final class ClusterId {
    private static final byte[] KEY = {(byte) 0xFF, 'i'};

    private final KeyReads reads;
    private final SessionWriter writer;
    private @Nullable CompletableFuture<Long> id;

    public ClusterId(KeyReads reads, SessionWriter writer) {
        this.reads = reads;
        this.writer = writer;
    }

    synchronized boolean isKnown() {
        return id != null && id.isDone() && !id.isCompletedExceptionally();
    }

    /** The future is shared, so the caller must not complete it. */
    synchronized CompletableFuture<Long> get() {
        if (id == null || id.isCompletedExceptionally()) {
            id = reads.get(0, KEY, false)
                    .thenCompose(found -> found.value() != null ? CompletableFuture.completedFuture(found) : create())
                    .thenApply(found ->
                            ByteBuffer.wrap(requireNonNull(found.value())).getLong());
        }
        return id;
    }

    private CompletableFuture<KvValue> create() {
        byte[] proposed = new byte[Long.BYTES];
        new SecureRandom().nextBytes(proposed);
        return writer.proposeBatch(0, KvBatch.conditional(KEY, proposed, 0))
                .thenCompose(result -> reads.get(0, KEY, true));
    }
}
