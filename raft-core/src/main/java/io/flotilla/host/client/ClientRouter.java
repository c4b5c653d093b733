package io.flotilla.host.client;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.codec.HostResponse;
import io.flotilla.codec.LogFetch;
import io.flotilla.codec.RunCodec;
import io.flotilla.engine.routing.ForwardedFailure;
import io.flotilla.engine.routing.PieceBuffer;
import io.flotilla.engine.routing.RoutingErrors;
import io.flotilla.engine.runtime.TaskLoop;
import io.flotilla.host.calls.ClientServices;
import io.flotilla.host.calls.ClientServices.Server;
import io.flotilla.host.calls.RetryRules;
import io.flotilla.request.HostCallRequest;
import io.flotilla.request.MemoryLimit;
import io.flotilla.request.RequestMemory;
import io.flotilla.request.Run;
import io.flotilla.request.SessionAttempt;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Takes each call to a server, and ends it. A call is sent again only if it cannot have had an effect: it was not sent
 * whole, it only reads, or a server has refused it with {@code NOT_APPLIED}.
 */
final class ClientRouter implements ServerConnection.Events {
    private static final long BUSY_TICK_MS = 100;
    private static final long IDLE_TICK_MS = 1_000;
    /** Each server is asked for the others this often, which also keeps its connection open. */
    private static final long REFRESH_NS = 5_000_000_000L;
    /** Late commands mostly mean overload, to which lookups add. */
    private static final int PERIODS_PER_COMMAND_LOOKUP = 3;

    final ServerPool pool;
    final CallTable calls;
    final LeaderRoutes routes;
    /** Completes once a server has accepted the client, or every seed has failed. */
    final CompletableFuture<Boolean> firstContact = new CompletableFuture<>();

    private final ClientContext client;
    private final RequestMemory memory;

    private final Set<RemoteCall> waitingForHost = new LinkedHashSet<>();
    private TaskLoop.@Nullable Timer tick;
    private long tickMs;
    private volatile String outage = "";
    private int cursor;
    private boolean closed;

    ClientRouter(ClientContext client, RequestMemory memory, LongConsumer onDestroyed) {
        this.client = client;
        this.memory = memory;
        this.pool = new ServerPool(client, this);
        this.calls = new CallTable(client, this::onExpired);
        this.routes = new LeaderRoutes(client, calls, pool, onDestroyed);
    }

    void start() {
        pool.start();
        scheduleTick(BUSY_TICK_MS);
    }

    void submit(RemoteCall call, long nowNs) {
        calls.add(call, nowNs);
        FlotillaException refusal = pool.isConnected() ? null : pool.refusalByAll();
        if (refusal != null) {
            calls.fail(call, refusal);
        } else if (call.kind != RemoteCall.Kind.HOST) {
            routes.submit(call, nowNs);
        } else if (!trySendToHost(call)) {
            waitingForHost.add(call);
        }
        if (tickMs > BUSY_TICK_MS && call.kind != RemoteCall.Kind.LONG_POLL) {
            scheduleTick(BUSY_TICK_MS);
        }
    }

    /** Why no server could be used at the last tick; empty if one could. Thread safe. */
    String outage() {
        return outage;
    }

    /** Fails all calls, and closes all connections. */
    void close(Function<Outcome, FlotillaException> cause) {
        closed = true;
        calls.all().forEach(call -> calls.fail(call, cause.apply(ClientErrors.outcomeSoFar(call))));
        pool.close();
    }

    @Override
    public void onReady(ServerConnection connection) {
        boolean first = pool.anyUsable(0) == null;
        if (pool.onReady(connection)) {
            askForServers(connection);
            firstContact.complete(true);
            if (first) {
                routes.onFirstServer();
            }
            sendWaiting();
        }
    }

    @Override
    public void onResponse(ServerConnection connection, RemoteCall call, HostResponse response) {
        Route route = call.route;
        FlotillaException failure = null;
        if (response instanceof HostResponse.ProposeOk ok && call.request.run() == null) {
            calls.succeed(call, ok);
        } else if (response instanceof HostResponse.ResultPiece piece) {
            onPiece(connection, call, piece);
            return;
        } else if (response instanceof HostResponse.Failed failed) {
            failure = call.request instanceof HostCallRequest
                    ? ForwardedFailure.toServiceException(failed)
                    : ForwardedFailure.toException(failed, call.groupId);
            if (route != null && RetryRules.isAboutServer(failure)) {
                if (failure.outcome() == Outcome.NOT_APPLIED || call.isReadOnly()) {
                    routes.retry(route, call, failure);
                    return;
                }
                routes.forgetLeader(route, call);
            } else if (route != null
                    && RetryRules.isTransientAfterUnknown(failure)
                    && !(failure instanceof FlotillaException.StillWaiting)) {
                // The leader may only be overloaded, but a server that no longer leads can give the same answer.
                routes.refreshFor(route, call);
            }
            calls.fail(call, ClientErrors.forCaller(call, failure));
        } else {
            connection.close("it sent a response that is not meant for clients", null);
            return;
        }
        if (route != null) {
            routes.onAnswered(route, failure);
        }
    }

    @Override
    public void onResponse(ServerConnection connection, RemoteCall call, Run run, HostResponse response) {
        if (response instanceof HostResponse.RunOk ok) {
            calls.succeed(call, run, ok);
            routes.onAnswered(Objects.requireNonNull(call.route), null);
            return;
        }
        RemoteCall part = calls.takePart(call, run, RunCodec.position(response.requestId()));
        if (part != null) {
            onResponse(connection, part, response);
        }
    }

    @Override
    public List<RemoteCall> split(RemoteCall call, Run run) {
        return IntStream.range(0, run.count())
                .mapToObj(position -> calls.takePart(call, run, position))
                .filter(Objects::nonNull)
                .toList();
    }

    @Override
    public void onOtherAddresses(ServerConnection connection, List<String> others) {
        pool.onOtherAddresses(connection.address, others);
    }

    @Override
    public void onSent(Route route) {
        routes.sendWaiting(route);
    }

    @Override
    public void onWithdrawn(RemoteCall call) {
        Route route = call.route;
        calls.fail(call, RoutingErrors.withdrawn());
        if (route != null) {
            routes.sendWaiting(route);
        }
    }

    @Override
    public void onClosed(ServerConnection connection, String problem, @Nullable FlotillaException refusal) {
        pool.onClosed(connection, problem, refusal);
        if (closed) {
            return;
        }
        for (RemoteCall call : connection.calls()) {
            abandon(call, "the connection to host " + connection.hostId() + " broke before it answered: " + problem);
        }
        if (!firstContact.isDone() && pool.haveAllSeedsFailed()) {
            endFirstContact();
        }
        FlotillaException byAll = pool.refusalByAll();
        if (byAll != null) {
            calls.all().forEach(call -> calls.fail(call, byAll));
        }
        pool.maintain();
        sendWaiting();
    }

    /** Ends the wait for a first server. A refusal counts now, although other seeds may still answer. */
    void endFirstContact() {
        FlotillaException refusal = pool.anyRefusal();
        if (refusal != null) {
            firstContact.completeExceptionally(refusal);
        } else {
            firstContact.complete(false);
        }
    }

    /** Takes a call from a server that will not answer. */
    private void abandon(RemoteCall call, String reason) {
        Route route = call.route;
        Outcome outcome = ClientErrors.outcomeSoFar(call);
        FlotillaException cause = ClientErrors.lost(call, outcome, reason);
        if (route != null && outcome == Outcome.NOT_APPLIED) {
            routes.retry(route, call, cause);
        } else {
            if (route != null && call.request instanceof SessionAttempt) {
                routes.refreshFor(route, call); // the repetition needs the next leader
            }
            calls.fail(call, cause);
        }
    }

    private void onPiece(ServerConnection connection, RemoteCall call, HostResponse.ResultPiece next) {
        int totalBytes = next.piece().totalBytes();
        if (call.result == null && totalBytes <= LogFetch.LARGE_BYTES + (1 << 20)) {
            try {
                call.result = new PieceBuffer(totalBytes);
            } catch (OutOfMemoryError e) {
                calls.fail(call, ClientErrors.resultTooLarge(call, next.index(), totalBytes));
                return;
            }
            // A retry would start again from the first byte.
            call.deadlineNs += call.request.spareNs();
            call.request.setSpareNs(0); // so that a result on another connection does not extend it again
        }
        PieceBuffer result = call.result;
        if (result == null || !result.tryAdd(next.piece())) {
            connection.close("it sent a malformed piece of a result", null);
        } else if (result.isComplete()) {
            onResponse(
                    connection,
                    call,
                    new HostResponse.ProposeOk(
                            call.requestId, next.index(), next.term(), next.value(), result.bytes()));
        }
    }

    private void onExpired(RemoteCall call) {
        Route route = call.route;
        if (route != null && call.sent) {
            routes.refreshFor(route, call);
        }
        calls.fail(call, ClientErrors.timeout(call, pool.isConnected() ? outage : pool.describeOutage()));
    }

    private void sendWaiting() {
        routes.poll();
        for (RemoteCall call : List.copyOf(waitingForHost)) {
            if (!calls.contains(call) || trySendToHost(call)) {
                waitingForHost.remove(call);
            }
        }
    }

    /** Returns false if the call must wait for a connection. */
    private boolean trySendToHost(RemoteCall call) {
        String hostId = ((HostCallRequest) call.request).hostId();
        ServerConnection server = hostId.isEmpty() ? pool.anyUsable(cursor++) : pool.usable(hostId);
        if (server != null) {
            server.add(call);
            return true;
        }
        if (hostId.isEmpty() || pool.servers().isEmpty()) {
            return false;
        }
        String address = pool.servers().get(hostId);
        pool.connect(new Server(hostId, address == null ? "" : address));
        String problem = address == null ? "no server knows its address" : pool.failureOf(hostId);
        if (problem != null) {
            calls.fail(
                    call, ClientErrors.lost(call, Outcome.NOT_APPLIED, "cannot reach host " + hostId + ": " + problem));
        }
        return problem != null;
    }

    private void askForServers(ServerConnection connection) {
        connection.refreshNs = client.nowNs() + REFRESH_NS;
        calls.ask(
                connection,
                ClientServices.CLUSTER,
                new byte[0],
                cluster -> {
                    client.setResponseTimeoutNs(cluster.responseTimeoutNs());
                    connection.windowBytes = cluster.windowBytes();
                    pool.onServers(connection, cluster.servers());
                    sendWaiting();
                },
                cause -> {}); // the next refresh asks again
    }

    private void scheduleTick(long delayMs) {
        client.loop.cancel(tick);
        tickMs = delayMs;
        tick = client.loop.schedule(delayMs, this::onTick);
    }

    /** Counts ticks and not time, so that a pause of this process makes no server suspect. */
    private void onTick() {
        if (closed) {
            return;
        }
        long nowNs = client.nowNs();
        pool.all().forEach(connection -> connection.tick(BUSY_TICK_MS * 1_000_000));
        for (ServerConnection connection : pool.established()) {
            if (!connection.isUsable()) {
                avoid(connection);
                continue;
            }
            watchLateReads(connection);
            if (nowNs - connection.refreshNs >= 0) {
                askForServers(connection);
            }
        }
        pool.maintain();
        outage = pool.describeOutage();
        shedStalled();
        sendWaiting();
        boolean busy = !pool.isConnected()
                || routes.hasWaiting()
                || !waitingForHost.isEmpty()
                || pool.all().stream().anyMatch(ServerConnection::isAwaiting);
        scheduleTick(busy ? BUSY_TICK_MS : IDLE_TICK_MS);
    }

    /** Moves calls away from a suspect server. A raw proposal stays until another server leads its group. */
    private void avoid(ServerConnection suspect) {
        for (RemoteCall call : suspect.calls()) {
            Route route = call.route;
            if (route == null) {
                continue;
            }
            boolean replaced = call.generation != route.generation
                    && route.leader != null
                    && !route.leader.equals(suspect.hostId());
            if (replaced
                    || call.request instanceof SessionAttempt
                    || ClientErrors.outcomeSoFar(call) == Outcome.NOT_APPLIED) {
                abandon(call, "host " + suspect.hostId() + " fell silent before it answered");
            } else {
                routes.refresh(route);
            }
        }
    }

    /**
     * A server that answers keepalives may hang in its step worker, so it gets a leader lookup for its late reads in
     * each period. A read moves only if that server does not answer, and another one leads. A former leader that works
     * answers the reads that it has begun, and refuses the others.
     */
    private void watchLateReads(ServerConnection connection) {
        boolean looksUp = connection.agePeriod(BUSY_TICK_MS * 1_000_000);
        Map<Route, List<RemoteCall>> checked = new LinkedHashMap<>();
        if (looksUp) {
            watchLateCommands(connection);
        }
        for (RemoteCall read : connection.lateReads()) {
            Route route = Objects.requireNonNull(read.route);
            read.unansweredLookups += looksUp ? 1 : 0;
            if (read.unansweredLookups > 1 && !route.lastLeader.equals(read.leader)) {
                abandon(read, "group " + read.groupId + " got another leader before the read was answered");
                continue;
            } else if (looksUp) {
                checked.computeIfAbsent(route, any -> new ArrayList<>()).add(read);
            }
            // A leader names itself without waking its group, which any other server would do.
            if (read.isAttended ? read.unansweredLookups > (connection.isLateInPeriod() ? 0 : 1) : looksUp) {
                routes.refresh(route);
            }
        }
        checked.forEach((route, reads) -> {
            calls.ask(
                    connection,
                    ClientServices.LEADER,
                    route.groupId,
                    leader -> reads.forEach(read -> {
                        read.unansweredLookups = 0;
                        read.isAttended = true;
                    }),
                    cause -> {});
        });
    }

    /** Likewise for session entries. Those of one group move together, so that none passes another. */
    private void watchLateCommands(ServerConnection connection) {
        Set<Route> moved = new LinkedHashSet<>();
        for (RemoteCall late : connection.lateCommands()) {
            Route route = Objects.requireNonNull(late.route);
            if (!route.lastLeader.equals(late.leader)) {
                moved.add(route);
            } else if (++late.latePeriods % PERIODS_PER_COMMAND_LOOKUP == 0) {
                routes.refreshFor(route, late);
            }
        }
        for (RemoteCall call : moved.isEmpty() ? List.<RemoteCall>of() : connection.calls()) {
            if (call.request instanceof SessionAttempt && moved.contains(call.route)) {
                abandon(call, "group " + call.groupId + " got another leader before the command was answered");
            }
        }
    }

    /** Fails the waiting calls of groups without progress, while those hold more than their share of the memory. */
    private void shedStalled() {
        if (memory.isUnderPressure()) {
            for (RemoteCall call : calls.all()) {
                MemoryLimit limit = call.request.permit();
                if (call.connection == null && limit != null && limit.shouldShed()) {
                    calls.fail(call, RoutingErrors.stalled(call.groupId));
                }
            }
        }
    }
}
