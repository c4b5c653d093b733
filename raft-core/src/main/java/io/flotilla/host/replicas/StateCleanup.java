package io.flotilla.host.replicas;

import io.flotilla.ReplicaResolver;
import io.flotilla.config.Limits;
import io.flotilla.engine.Engine;
import io.flotilla.engine.identity.RecordKeys;
import io.flotilla.engine.runtime.BackgroundThreads;
import io.flotilla.model.ReplicaKey;
import io.flotilla.spi.WriteBatch.RecordWrite;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the directory of a deleted replica, and calls {@link ReplicaResolver#deleteState} for any other data.
 * A record in the log store marks each pending call, so that the call is repeated after a restart. The calls run on
 * their own threads. Their queue needs no limit, because a group has at most one. Thread safe.
 */
final class StateCleanup {
    private static final Logger LOG = LoggerFactory.getLogger(StateCleanup.class);

    /** Blocked threads are replaced. Half of the replacements are kept for {@link #expedite}. */
    private static final int MAX_SUBMITTED = BackgroundThreads.THREADS + Limits.MAX_REPLACED_THREADS / 2;

    private final @Nullable ReplicaResolver resolver;
    private final StateDirectories directories;
    private final Engine engine;

    private record Pending(ReplicaKey key, CompletableFuture<@Nullable Void> done) {}

    /** By group id, in order of arrival. Guarded by {@code this}, as is {@link #running}. */
    private final Map<Long, Pending> waiting = new LinkedHashMap<>();

    private int running;

    StateCleanup(@Nullable ReplicaResolver resolver, StateDirectories directories, Engine engine) {
        this.directories = directories;
        this.resolver = resolver;
        this.engine = engine;
    }

    boolean hasResolver() {
        return resolver != null;
    }

    /** Queues a cleanup. Completes normally even if the cleanup fails, and never if the host closes first. */
    CompletableFuture<@Nullable Void> start(ReplicaKey key) {
        CompletableFuture<@Nullable Void> done = new CompletableFuture<>();
        if (resolver == null && !directories.has(key)) {
            done.complete(null);
            return done;
        }
        synchronized (this) {
            waiting.put(key.groupId(), new Pending(key, done));
            submitWaiting();
        }
        return done;
    }

    /** Lets the cleanup of a group skip the queue, because a new replica of that group waits for it. */
    synchronized void expedite(long groupId) {
        Pending pending = waiting.get(groupId);
        if (pending != null) {
            trySubmit(pending);
        }
    }

    private synchronized void submitWaiting() {
        if (running < MAX_SUBMITTED && !waiting.isEmpty()) {
            trySubmit(waiting.values().iterator().next());
        }
    }

    private void trySubmit(Pending pending) {
        boolean queued = engine.runCleanup(() -> {
            run(pending.key);
            onEnded();
            pending.done.complete(null);
        });
        if (queued) {
            running++;
            waiting.remove(pending.key.groupId());
        }
    }

    private synchronized void onEnded() {
        running--;
        submitWaiting();
    }

    private void run(ReplicaKey key) {
        directories.delete(key);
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
