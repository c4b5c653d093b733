package io.flotilla.host;

import io.flotilla.ReplicaResolver;
import io.flotilla.engine.Engine;
import io.flotilla.engine.identity.RecordKeys;
import io.flotilla.model.ReplicaKey;
import io.flotilla.spi.WriteBatch.RecordWrite;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls {@link ReplicaResolver#deleteState} after a replica is deleted, so that the application deletes its data too.
 * A record in the log store marks each pending call, so that the call is repeated after a restart.
 */
final class StateCleanup {
    private static final Logger LOG = LoggerFactory.getLogger(StateCleanup.class);

    private final @Nullable ReplicaResolver resolver;
    private final Engine engine;

    StateCleanup(@Nullable ReplicaResolver resolver, Engine engine) {
        this.resolver = resolver;
        this.engine = engine;
    }

    /** Runs the cleanup on an engine thread. Completes normally even if the cleanup fails. */
    CompletableFuture<@Nullable Void> start(ReplicaKey key) {
        CompletableFuture<@Nullable Void> done = new CompletableFuture<>();
        if (resolver == null
                || !engine.runBlocking(() -> {
                    run(key);
                    done.complete(null);
                })) {
            done.complete(null);
        }
        return done;
    }

    /** Runs the cleanup on the calling thread. */
    void run(ReplicaKey key) {
        if (resolver == null) {
            return;
        }
        try {
            resolver.deleteState(key.groupId(), key.replicaId());
            var unused = engine.workers()
                    .saveRecord(key.groupId(), new RecordWrite(RecordKeys.cleanupKey(key.groupId()), null));
        } catch (Throwable e) { // user code may throw anything
            LOG.error("{} ReplicaResolver.deleteState failed; it is called again when the host is next opened", key, e);
        }
    }
}
