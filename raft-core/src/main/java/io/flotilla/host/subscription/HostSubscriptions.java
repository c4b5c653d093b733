package io.flotilla.host.subscription;

import io.flotilla.FlotillaException;
import io.flotilla.Groups;
import io.flotilla.LogEntry;
import io.flotilla.LogPosition;
import io.flotilla.Outcome;
import io.flotilla.codec.LogFetch;
import io.flotilla.engine.HostNetwork;
import io.flotilla.engine.runtime.HostThreads;
import io.flotilla.engine.runtime.TaskLoop;
import io.flotilla.host.HostReads;
import io.flotilla.host.LogPositions;
import io.flotilla.host.calls.GroupCalls;
import io.flotilla.host.calls.HostCallRouter;
import io.flotilla.host.calls.RequestIntake;
import io.flotilla.host.replicas.LocalReplicas;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.request.Futures;
import io.flotilla.request.ReadRequest;
import io.flotilla.request.Request;
import io.flotilla.rsm.ReplicaMachine;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Starts and ends the subscriptions of a host, and answers the calls of other hosts' subscriptions. Thread safe. */
public final class HostSubscriptions implements HostReads.Subscriptions {
    private static final Logger LOG = LoggerFactory.getLogger(HostSubscriptions.class);
    private static final int MAX_REMOTE_FETCHES = 1 << 17;

    private final SubscriptionContext host;
    private final HostThreads threads;
    private final LogPositions positions;
    private final Semaphore remoteFetches = new Semaphore(MAX_REMOTE_FETCHES);
    private final OpenSubscriptions open;

    public HostSubscriptions(
            HostNetwork network,
            HostThreads threads,
            LocalReplicas replicas,
            RequestIntake requests,
            GroupCalls calls,
            HostCallRouter hostCalls,
            Groups groups,
            CommandReader reader) {
        TaskLoop loop = new TaskLoop("subscriptions", network.clock(), threads::startAgent);
        this.host = new SubscriptionContext(
                network.hostId(),
                replicas,
                requests,
                calls,
                hostCalls,
                groups,
                loop,
                new LogServer(loop, requests, reader),
                new FetchBudget(),
                new SubscriberThreads(network.clock(), threads::startAgent, threads::startAgent));
        this.threads = threads;
        this.positions = reader.positions();
        this.open = new OpenSubscriptions(loop, host.threads());
        hostCalls.register(LogFetcher.SERVICE, this::serveFetch);
        hostCalls.register(RemoteLogEnd.SERVICE, this::serveEnd);
    }

    @Override
    public Flow.Publisher<LogEntry> subscribe(long groupId, LogPosition from) {
        return open.publisher(
                groupId, (onCommands, onError) -> new LogFetcher(host, groupId, from, onCommands, onError));
    }

    /**
     * Serves one fetch of a client from any replica of the group. The batch is empty if no command was found within
     * {@code waitMs}. Fails with {@code NoLeader} instead if this host may be cut off from the group.
     *
     * @param onStart gets an action that ends the fetch early, and that any thread may run
     */
    public CompletableFuture<LogFetch.Batch> fetchForClient(LogFetch request, Consumer<Runnable> onStart) {
        // The memory share of its connection limits a client, so it takes none of the permits of peers.
        requireOpen();
        return onLoop(request, each -> {
            ClientFetch fetch = new ClientFetch(host, each);
            onStart.accept(() -> host.loop().execute(fetch::endEmpty));
            return fetch.start();
        });
    }

    private CompletableFuture<LogFetch.Batch> serveFetch(LogFetch request) {
        requireOpen();
        if (!remoteFetches.tryAcquire()) {
            throw new FlotillaException.Busy(
                    "host " + host.hostId() + " already serves " + MAX_REMOTE_FETCHES + " remote subscriptions");
        }
        return onLoop(request, host.server()::fetch).whenComplete((batch, cause) -> remoteFetches.release());
    }

    private CompletableFuture<LogFetch.Batch> onLoop(
            LogFetch request, Function<LogFetch, CompletableFuture<LogFetch.Batch>> server) {
        return CompletableFuture.completedFuture(request).thenComposeAsync(server, host.loop()::execute);
    }

    private void requireOpen() {
        if (host.loop().isStopped()) {
            throw closedError();
        }
    }

    @Override
    public CompletableFuture<LogPosition> endPosition(long groupId, Duration timeout) {
        return host.requests().hasData(groupId)
                ? localEnd(groupId, timeout)
                : new RemoteLogEnd(host, groupId).start(Request.timeoutNs(timeout));
    }

    private CompletableFuture<LogPosition> localEnd(long groupId, Duration timeout) {
        return Futures.<@Nullable Object, LogPosition>map(
                host.calls().read(groupId, ReplicaMachine.APPLIED_INDEX_QUERY, ReadRequest.READ_INDEX, timeout),
                applied -> {
                    ReplicaHandle replica = host.replicas().get(groupId);
                    LogPosition end =
                            replica == null ? null : positions.at(replica, (Long) Objects.requireNonNull(applied) + 1);
                    if (end == null) {
                        throw new FlotillaException.NoLeader(groupId); // the replica has been removed since the read
                    }
                    return end;
                });
    }

    private CompletableFuture<LogPosition> serveEnd(RemoteLogEnd.Call call) {
        long groupId = call.groupId();
        if (!host.requests().hasData(groupId)) {
            throw new FlotillaException.NoLeader(groupId);
        }
        return localEnd(groupId, Duration.ofNanos(call.timeoutNs()));
    }

    /** Fails all subscriptions. Waits up to {@code timeoutMs} for a log read, and as long for the subscribers. */
    public void close(long timeoutMs) {
        FlotillaException cause = closedError();
        open.close(cause);
        if (host.loop().stop(timeoutMs)) {
            host.server().close(cause);
        }
        try {
            threads.await(host.threads().close(), Duration.ofMillis(timeoutMs));
        } catch (FlotillaException.DeadlineExceeded | FlotillaException.Stopped e) { // an interrupt ends no close
            LOG.warn("a subscriber is still busy; its subscription ends when it returns");
        }
    }

    private FlotillaException closedError() {
        return new FlotillaException.Stopped(Outcome.NOT_APPLIED, "host " + host.hostId() + " is closed");
    }
}
