package io.flotilla.host.client;

import io.flotilla.FlotillaException;
import io.flotilla.engine.routing.RoutingErrors;
import io.flotilla.host.calls.ClientServices;
import io.flotilla.host.calls.ClientServices.Server;
import io.flotilla.host.calls.RetryRules;
import io.flotilla.request.SessionAttempt;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends the calls of each group to its leader, in order. While no leader is known, they wait here and only lookups
 * travel. If the leader cannot be dialled, the server that has named it forwards them.
 */
final class LeaderRoutes {
    /** Idle routes are dropped when there are this many. */
    private static final int MAX_ROUTES = 16_384;

    /** One server may be cut off, so a group is unknown only if this many answers in a row say so. */
    private static final int UNKNOWN_ANSWERS = 3;

    private static final long MAX_PAUSE_MS = 250;
    /** A search for a leader outlasts the call that has caused it by this many response timeouts. */
    private static final int SEARCH_TIMEOUTS = 3;
    /** After this many lookups without a served call, a load balancer is asked for another server. */
    private static final int LOOKUPS_BEFORE_BALANCER = 3;

    /** A forwarded route is looked up again this often, which also dials its leader again. */
    private static final long RELAY_NS = 5_000_000_000L;

    /** Limits the lookups that repeat a late one, so that an outage of many groups costs one lookup for each. */
    private static final int MAX_EXTRA_LOOKUPS = 1_024;

    /** Long polls have their own route, because they hold their part of the window for seconds. */
    record Key(long groupId, boolean longPolls) {}

    private final ClientContext client;
    private final CallTable calls;
    private final ServerPool pool;
    private final LongConsumer onDestroyed;
    private final Map<Key, Route> routes = new LinkedHashMap<>();
    /** Includes every route that has waiting calls. */
    private final Set<Route> blocked = new LinkedHashSet<>();

    private int sweepAt = MAX_ROUTES;
    private int cursor;
    private int extraLookups;

    LeaderRoutes(ClientContext client, CallTable calls, ServerPool pool, LongConsumer onDestroyed) {
        this.client = client;
        this.calls = calls;
        this.pool = pool;
        this.onDestroyed = onDestroyed;
        this.cursor = client.random.nextInt(1 << 16);
    }

    void submit(RemoteCall call, long nowNs) {
        Route route = routeOf(new Key(call.groupId, call.kind == RemoteCall.Kind.LONG_POLL));
        call.route = route;
        ServerConnection server = route.waiting.isEmpty() ? serverFor(route, nowNs) : null;
        if (server != null && maySend(route, call, server, nowNs)) {
            send(route, call, server, nowNs);
        } else {
            hold(route, call);
        }
    }

    /** Called after a call of this route has ended with a response. */
    void onAnswered(Route route, @Nullable FlotillaException failure) {
        if (failure == null) {
            route.lookups = 0;
            route.problem = null;
        } else if (failure instanceof FlotillaException.GroupDestroyed) {
            route.leader = null;
            onDestroyed.accept(route.groupId);
        }
        if (!route.waiting.isEmpty()) {
            sendWaiting(route);
        }
    }

    /** Lets a call wait for the next leader. It has had no effect. */
    void retry(Route route, RemoteCall call, FlotillaException cause) {
        forgetLeader(route, call);
        route.problem = cause;
        if (call.isClosingByCaller()) {
            calls.fail(call, cause); // its session repeats it after a pause
            return;
        }
        if (call.request instanceof SessionAttempt attempt && attempt.isOrdered()) {
            refresh(route);
            calls.fail(call, cause); // its session repeats it, together with the commands around it
            return;
        }
        calls.detach(call);
        hold(route, call);
    }

    /** Drops the leader to which a call was sent, unless a later lookup has replaced it. */
    void forgetLeader(Route route, RemoteCall call) {
        if (call.generation == route.generation) {
            route.leader = null;
        }
    }

    /** As {@link #refresh}, except for a call that closes a session, because a lookup wakes the group. */
    void refreshFor(Route route, RemoteCall call) {
        if (!call.isClosingByCaller()) {
            refresh(route);
        }
    }

    /** Looks up the leader. Meanwhile, calls still go to the known one. */
    void refresh(Route route) {
        long nowNs = client.nowNs();
        route.searchUntilNs = nowNs + SEARCH_TIMEOUTS * client.responseTimeoutNs();
        if (route.nextLookup == null) {
            // An overloaded leader refuses many calls, and must not get a lookup for each.
            boolean justFound = route.leader != null && nowNs - route.foundNs < MAX_PAUSE_MS * 1_000_000;
            scheduleLookup(route, justFound ? MAX_PAUSE_MS : pauseMs(route));
        }
    }

    /** Called with the leader that the answer to a long poll names; empty for none. */
    void onLeaderNamed(RemoteCall poll, String leader) {
        Route route = poll.route;
        if (route != null && !leader.equals(route.leader)) {
            forgetLeader(route, poll);
        }
    }

    boolean hasWaiting() {
        return !blocked.isEmpty();
    }

    /** Sends the waiting calls that can be sent now. */
    void poll() {
        for (Route route : List.copyOf(blocked)) {
            sendWaiting(route);
        }
    }

    /** Repeats the lookups that had no server to ask. */
    void onFirstServer() {
        for (Route route : blocked) {
            if (route.leader == null) {
                scheduleLookup(route, 0);
            }
        }
    }

    private Route routeOf(Key key) {
        Route route = routes.get(key);
        if (route == null) {
            if (routes.size() >= sweepAt) {
                routes.values().removeIf(Route::isIdle);
                sweepAt = MAX_ROUTES + routes.size();
            }
            route = new Route(key.groupId, cursor++, client.nowNs());
            routes.put(key, route);
        }
        return route;
    }

    private void hold(Route route, RemoteCall call) {
        route.waiting.put(call.id, call);
        blocked.add(route);
        sendWaiting(route);
    }

    void sendWaiting(Route route) {
        long nowNs = client.nowNs();
        ServerConnection server = route.waiting.isEmpty() ? null : serverFor(route, nowNs);
        while (server != null
                && !route.waiting.isEmpty()
                && maySend(route, route.waiting.firstEntry().getValue(), server, nowNs)) {
            RemoteCall next = route.waiting.remove(route.waiting.firstKey());
            if (next != null && next.request.isDone()) {
                calls.fail(next, RoutingErrors.withdrawn());
            } else if (next != null) {
                send(route, next, server, nowNs);
            }
        }
        while (route.leader == null && !route.waiting.isEmpty() && tryRelayClosing(route)) {
            route.waiting.pollFirstEntry();
        }
        if (route.waiting.isEmpty()) {
            blocked.remove(route);
        } else if (route.leader == null) {
            refresh(route);
        }
    }

    /** Lets any server forward the next call if it closes a session, because a lookup would wake the group. */
    private boolean tryRelayClosing(Route route) {
        RemoteCall call = route.waiting.firstEntry().getValue();
        ServerConnection server = call.isClosingByCaller() ? pool.anyUsable(route.cursor++) : null;
        if (server != null) {
            call.leaderOnly = false;
            route.sentBytes += call.weight();
            server.add(call);
        }
        return server != null;
    }

    private boolean maySend(Route route, RemoteCall call, ServerConnection server, long nowNs) {
        return hasWindow(route, server) && (call.isReadOnly() || !couldOvertake(route, call, server, nowNs));
    }

    /**
     * Whether a command could reach the leader before its predecessor. Small and large requests have separate queues,
     * and the path through a relay is longer. A server that is late with its answer delays no later command.
     */
    private boolean couldOvertake(Route route, RemoteCall call, ServerConnection server, long nowNs) {
        RemoteCall last = route.lastCommand;
        if (last == null || last.connection == null) {
            return false;
        }
        return last.connection.equals(server)
                ? !last.sent && last.needsPieces() != call.needsPieces()
                : last.connection.isUsable() && nowNs - route.lastCommandNs < client.responseTimeoutNs();
    }

    /**
     * A group may take as much of the window as is still free, and can always send one call. So groups that do not
     * answer never block the others.
     */
    private static boolean hasWindow(Route route, ServerConnection server) {
        return route.sentBytes == 0 || route.sentBytes < server.freeBytes();
    }

    /** The connection for the calls of a route; null if they must wait. */
    private @Nullable ServerConnection serverFor(Route route, long nowNs) {
        String leader = route.leader;
        if (leader == null) {
            return null;
        }
        ServerConnection direct = pool.usable(leader);
        if (direct != null) {
            route.relay = null; // if this connection fails, the leader may be gone, and forwarding could lose calls
            return direct;
        }
        if (route.relay == null || !route.relay.isUsable()) {
            route.leader = null;
            return null;
        }
        boolean worthWaiting = nowNs - route.foundNs < client.responseTimeoutNs() / 4 && pool.isAboutToConnect(leader);
        return worthWaiting ? null : route.relay;
    }

    private void send(Route route, RemoteCall call, ServerConnection server, long nowNs) {
        if (call.request instanceof SessionAttempt attempt && !attempt.tryLeaveFor(server.hostId())) {
            calls.fail(call, SessionAttempt.outOfTurn());
            return;
        }
        call.generation = route.generation;
        call.leader = route.lastLeader;
        call.unansweredLookups = 0;
        call.leaderOnly = route.relay == null;
        if (!call.leaderOnly && call.request instanceof SessionAttempt attempt) {
            attempt.onForwarded();
        }
        route.sentBytes += call.weight();
        if (!call.isReadOnly()) {
            route.lastCommand = call;
            route.lastCommandNs = nowNs;
        }
        server.add(call);
        // A lookup wakes the group, which a subscription must not do.
        if (!call.leaderOnly && nowNs - route.foundNs > RELAY_NS && call.kind != RemoteCall.Kind.LONG_POLL) {
            refreshFor(route, call);
        }
    }

    private static long pauseMs(Route route) {
        return route.lookups == 0 ? 0 : Math.min(MAX_PAUSE_MS, 2L << Math.min(route.lookups, 8));
    }

    private void scheduleLookup(Route route, long delayMs) {
        client.loop.cancel(route.nextLookup);
        route.nextLookup = client.loop.schedule(delayMs, () -> {
            route.nextLookup = null;
            if (route.needsLookup(client.nowNs())) {
                lookUp(route);
            }
        });
    }

    /** Asks one server. If its answer is late, the next server is asked too, and the first answer counts. */
    private void lookUp(Route route) {
        scheduleLookup(route, client.responseTimeoutNs() / 2_000_000);
        ServerConnection server = nextServer(route);
        if (server == null || (route.lookupsInFlight > 0 && extraLookups >= MAX_EXTRA_LOOKUPS)) {
            return;
        }
        extraLookups += route.lookupsInFlight > 0 ? 1 : 0;
        route.lookupsInFlight++;
        if (route.lookups++ > 0) {
            pool.widen(route.lookups > LOOKUPS_BEFORE_BALANCER);
        }
        int generation = route.generation;
        calls.ask(
                server,
                ClientServices.LEADER,
                route.groupId,
                leader -> {
                    onLookupEnded(route);
                    if (generation == route.generation) {
                        onLeader(route, leader, server);
                    }
                },
                cause -> {
                    onLookupEnded(route);
                    if (generation == route.generation) {
                        onLookupFailure(route, cause);
                    }
                });
    }

    /** The cursor alone can select one server several times in a row, while the search connects further ones. */
    private @Nullable ServerConnection nextServer(Route route) {
        ServerConnection server = pool.anyUsable(route.cursor++);
        if (server != null && server.hostId().equals(route.lastAsked)) {
            server = pool.anyUsable(route.cursor++);
        }
        route.lastAsked = server == null ? "" : server.hostId();
        return server;
    }

    private void onLookupEnded(Route route) {
        route.lookupsInFlight--;
        extraLookups -= route.lookupsInFlight > 0 ? 1 : 0;
    }

    private void onLeader(Route route, Server leader, ServerConnection namedBy) {
        endSearch(route);
        route.generation++;
        route.unknownAnswers = 0;
        route.leader = leader.hostId();
        route.lastLeader = leader.hostId();

        route.relay = pool.usable(leader.hostId()) == null ? namedBy : null;
        route.foundNs = client.nowNs();
        pool.connect(leader);
        sendWaiting(route);
    }

    private void endSearch(Route route) {
        client.loop.cancel(route.nextLookup);
        route.nextLookup = null;
        route.searchUntilNs = client.nowNs();
    }

    private void onLookupFailure(Route route, FlotillaException cause) {
        if (route.leader != null) {
            return;
        }
        route.problem = cause;
        route.unknownAnswers = cause instanceof FlotillaException.UnknownGroup ? route.unknownAnswers + 1 : 0;
        if (route.unknownAnswers < UNKNOWN_ANSWERS && !RetryRules.isPermanent(cause)) {
            scheduleLookup(route, pauseMs(route));
            return;
        }
        endSearch(route);
        route.generation++; // the answers to earlier lookups may predate the group of a later call
        route.unknownAnswers = 0;
        route.lookups = 0;
        if (cause instanceof FlotillaException.GroupDestroyed) {
            onDestroyed.accept(route.groupId);
        }
        List.copyOf(route.waiting.values()).forEach(call -> calls.fail(call, ClientErrors.notApplied(route, cause)));
    }
}
