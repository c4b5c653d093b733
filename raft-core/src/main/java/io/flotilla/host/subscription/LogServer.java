package io.flotilla.host.subscription;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.codec.LogFetch;
import io.flotilla.engine.runtime.TaskLoop;
import io.flotilla.host.calls.RequestIntake;
import io.flotilla.replica.ReplicaHandle;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Serves fetches from this host's replicas, for local and remote subscriptions. A fetch at the end of the log waits
 * until the replica applies more. The replica gets no request, so it can sleep. Owned by the subscription loop.
 */
final class LogServer {
    /** A replica counts as having subscriptions for this long after its last fetch has ended. */
    private static final long LINGER_MS = 2_000;

    private final TaskLoop loop;
    private final RequestIntake requests;
    private final CommandReader reader;
    private final Map<ReplicaHandle, Watch> watches = new LinkedHashMap<>();

    LogServer(TaskLoop loop, RequestIntake requests, CommandReader reader) {
        this.loop = loop;
        this.requests = requests;
        this.reader = reader;
    }

    /** Starts a fetch. It fails if this host has no active full replica. Cancel the future only on the loop. */
    CompletableFuture<LogFetch.Batch> fetch(LogFetch request) {
        try {
            return watches.computeIfAbsent(requireActiveReplica(request.groupId()), Watch::new)
                    .add(request);
        } catch (FlotillaException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private ReplicaHandle requireActiveReplica(long groupId) {
        ReplicaHandle replica = requests.requireFullReplica(groupId);
        if (!replica.status().isActive()) {
            throw new FlotillaException.Unavailable(
                    Outcome.NOT_APPLIED, replica.key() + " is not active: " + replica.statusText(), null);
        }
        return replica;
    }

    /** Fails the waiting fetches, so that their subscriptions move to other hosts. The loop must have stopped. */
    void close(FlotillaException cause) {
        for (Watch watch : watches.values()) {
            List.copyOf(watch.waiting).forEach(fetch -> fetch.result.completeExceptionally(cause));
        }
    }

    private record PendingFetch(LogFetch request, CompletableFuture<LogFetch.Batch> result) {}

    private record Oversized(LogFetch request, LogFetch.Batch response) {}

    /** The fetches that wait for one replica. */
    private final class Watch {
        private final ReplicaHandle replica;
        private final Set<PendingFetch> waiting = new LinkedHashSet<>(2);
        private final AtomicBoolean notified = new AtomicBoolean();
        private TaskLoop.@Nullable Timer removal;
        /** The last fetch whose first entry did not fit. Equal fetches get its response without another log read. */
        private @Nullable Oversized oversized;

        Watch(ReplicaHandle replica) {
            this.replica = replica;
            replica.setSubscriptionListener(this::onReplicaChanged);
            requests.onSubscribed(replica);
        }

        /** Called on any thread. */
        private void onReplicaChanged() {
            if (!notified.getAndSet(true)) {
                loop.execute(() -> {
                    notified.set(false);
                    List.copyOf(waiting).forEach(fetch -> tryAnswer(fetch, false));
                });
            }
        }

        CompletableFuture<LogFetch.Batch> add(LogFetch request) {
            PendingFetch fetch = new PendingFetch(request, new CompletableFuture<>());
            loop.cancel(removal);
            waiting.add(fetch);
            TaskLoop.Timer timeout =
                    request.waitMs() > 0 ? loop.schedule(request.waitMs(), () -> tryAnswer(fetch, true)) : null;
            var unused = fetch.result.whenComplete((batch, cause) -> {
                loop.cancel(timeout);
                remove(fetch);
            });
            tryAnswer(fetch, request.waitMs() == 0);
            return fetch.result;
        }

        private void remove(PendingFetch fetch) {
            waiting.remove(fetch);
            if (waiting.isEmpty()) {
                removal = loop.schedule(LINGER_MS, () -> {
                    replica.setSubscriptionListener(null);
                    watches.remove(replica);
                });
            }
        }

        private LogFetch.Batch read(LogFetch request) {
            if (oversized != null && oversized.request.equals(request)) {
                return oversized.response;
            }
            LogFetch.Batch batch = reader.read(replica, request.from(), request.maxBytes());
            if (batch.next().nextIndex() == request.from().nextIndex() && batch.nextBytes() > 0) {
                oversized = new Oversized(request, batch);
            }
            return batch;
        }

        private void tryAnswer(PendingFetch fetch, boolean timedOut) {
            LogFetch request = fetch.request;
            try {
                boolean replaced = !requireActiveReplica(request.groupId()).equals(replica);
                // A replica without a leader may be cut off, so a remote subscription should try another.
                boolean redirect = request.waitMs() != LogFetch.NO_TIMEOUT
                        && !replica.leader().isKnown();
                if (replaced) {
                    fetch.result.completeExceptionally(
                            new FlotillaException.Stopped(Outcome.NOT_APPLIED, replica.key() + " was restarted"));
                } else if (timedOut
                        || redirect
                        || replica.machine().appliedIndex() >= request.from().nextIndex()
                        || reader.hasReplaced(replica, request.from())) {
                    fetch.result.complete(read(request));
                }
            } catch (FlotillaException e) {
                fetch.result.completeExceptionally(e);
            }
        }
    }
}
