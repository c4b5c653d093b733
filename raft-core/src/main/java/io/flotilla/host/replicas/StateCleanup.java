package io.flotilla.host.replicas;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.ReplicaResolver;
import io.flotilla.config.Limits;
import io.flotilla.engine.Engine;
import io.flotilla.engine.identity.RecordKeys;
import io.flotilla.engine.runtime.HostThreads;
import io.flotilla.model.ReplicaKey;
import io.flotilla.rsm.UserExceptions;
import io.flotilla.spi.WriteBatch.RecordWrite;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Deletes the directory of a deleted replica, and calls {@link ReplicaResolver#deleteState} for any other data.
 * A record in the log store marks each pending call, so that the call is repeated after a restart. A call that fails is
 * repeated until it succeeds, and the group gets no new replica before that. The calls run on their own threads. Their
 * queue needs no limit, because a group has at most one. Thread safe.
 */
public final class StateCleanup {
    private static final Logger LOG = LoggerFactory.getLogger(StateCleanup.class);

    /** Blocked threads are replaced. Half of the replacements are kept for {@link #expedite}. */
    private static final int MAX_SUBMITTED = HostThreads.BACKGROUND_THREADS + Limits.MAX_REPLACED_THREADS / 2;

    private static final long RETRY_NS = 1_000_000_000L;
    private static final int MAX_DOUBLINGS = 6;

    private final @Nullable ReplicaResolver resolver;
    private final StateDirectories directories;
    private final Engine engine;

    private record Pending(ReplicaKey key, CompletableFuture<@Nullable Void> done) {}

    /** By group id, in order of arrival. Guarded by {@code this}, as is {@link #running}. */
    private final Map<Long, Pending> waiting = new LinkedHashMap<>();

    private int running;

    /** @param retryAtNs empty while the retry is queued or running */
    private record Failure(ReplicaKey key, String reason, int count, OptionalLong retryAtNs) {}

    /** By group id. Guarded by {@code this}. */
    private final SortedMap<Long, Failure> failures = new TreeMap<>();

    private volatile Runnable failureListener = () -> {};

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
        boolean queued = engine.threads().cleanups.offer(() -> {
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
            synchronized (this) {
                failures.remove(key.groupId());
            }
        } catch (Throwable e) { // user code may throw anything
            if (onFailed(key, UserExceptions.describe(e)) == 1) {
                String line = key + " ReplicaResolver.deleteState failed, and is called again";
                engine.groupLog().log(LOG, Level.ERROR, key.groupId(), line, e);
            }
            failureListener.run();
        }
    }

    /** Returns the number of failures in a row. */
    private synchronized int onFailed(ReplicaKey key, String reason) {
        Failure last = failures.get(key.groupId());
        int earlier = last == null ? 0 : last.count;
        long retryAtNs = engine.network().clock().nanoTime() + (RETRY_NS << Math.min(earlier, MAX_DOUBLINGS));
        failures.put(key.groupId(), new Failure(key, reason, earlier + 1, OptionalLong.of(retryAtNs)));
        return earlier + 1;
    }

    /** Sets the callback for a failed cleanup, after which {@link #retryFailed} must be called. It must not block. */
    public void setFailureListener(Runnable listener) {
        failureListener = listener;
        if (hasFailures()) {
            listener.run();
        }
    }

    public synchronized boolean hasFailures() {
        return !failures.isEmpty();
    }

    /** Queues the retries that are due. */
    public synchronized void retryFailed() {
        for (Failure failure : List.copyOf(failures.values())) {
            if (failure.retryAtNs.isPresent()
                    && engine.network().clock().nanoTime() - failure.retryAtNs.getAsLong() >= 0) {
                failures.put(
                        failure.key.groupId(),
                        new Failure(failure.key, failure.reason, failure.count, OptionalLong.empty()));
                var unused = start(failure.key);
            }
        }
    }

    /** Refuses a new replica of the group while the state of the last one may be partly deleted. */
    public synchronized void requireDeleted(long groupId) {
        Failure failure = failures.get(groupId);
        if (failure != null) {
            throw new FlotillaException.Unavailable(Outcome.NOT_APPLIED, describe(failure), null);
        }
    }

    public synchronized List<Problem> problems() {
        return failures.values().stream()
                .map(failure -> Problem.ofReplica(
                        ProblemKind.DELETION_FAILED, failure.key.groupId(), failure.key.replicaId(), describe(failure)))
                .toList();
    }

    private static String describe(Failure failure) {
        return failure.key + " was deleted, but ReplicaResolver.deleteState fails (" + failure.reason
                + "); the group gets no replica here until a retry succeeds";
    }
}
