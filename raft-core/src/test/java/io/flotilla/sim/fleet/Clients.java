package io.flotilla.sim.fleet;

import io.flotilla.FlotillaException;
import io.flotilla.ProposalResult;
import io.flotilla.Routing;
import io.flotilla.client.Session;
import io.flotilla.client.SessionCommand;
import io.flotilla.config.Limits;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.sim.check.Invariant;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes and reads through all hosts and clients, with and without sessions, and checks the results against the
 * history.
 */
final class Clients {
    static final byte[] QUERY = {};

    /** A session, which is valid as long as the process that opened it. */
    private record OpenSession(Caller host, long process, Session session, long openedMs) {}

    final Subscribers subscribers;
    /** The clients that are not hosts. Empty in some runs. */
    final List<FleetClient> remote = new ArrayList<>();

    private final Cluster cluster;
    private final Calls calls;
    private final Map<Long, List<OpenSession>> sessions = new TreeMap<>();
    private final Set<Session> lostInRepair = new HashSet<>();
    private final boolean usesSessions;
    private long nextCommand = 1;

    Clients(Cluster cluster, Calls calls) {
        this.cluster = cluster;
        this.calls = calls;
        this.subscribers = new Subscribers(cluster, calls);
        this.usesSessions = cluster.numbers.chance(50) || cluster.settings.largeResults();
        for (long i = cluster.numbers.pick(0, 1, 3); i > 0; i--) {
            remote.add(new FleetClient(cluster, "client" + i));
        }
    }

    /** Sends requests to a group until {@code untilMs}, with pauses of up to {@code thinkMs} between them. */
    void load(GroupModel group, long thinkMs, long untilMs) {
        cluster.after(1 + cluster.numbers.below(thinkMs), () -> {
            if (cluster.nowMs() < untilMs) {
                request(group);
                load(group, thinkMs, untilMs);
            }
        });
    }

    /**
     * Subscribers start over, as the manual requires. Lost sessions stay in use, because their ids may be assigned
     * again.
     */
    void onRepair(GroupModel group, long lostSinceMs) {
        subscribers.cancelAll();
        sessions.getOrDefault(group.id, List.of()).stream()
                .filter(each -> each.openedMs >= lostSinceMs)
                .map(OpenSession::session)
                .forEach(lostInRepair::add);
    }

    private void request(GroupModel group) {
        Caller host = pickCaller(group);
        long timeoutMs = cluster.numbers.pick(200, 2000, 5000);
        subscribers.maybeSubscribe(group, host);
        long dice = cluster.numbers.below(100);
        if (dice < 15 && usesSessions) {
            useSession(group, host, timeoutMs);
        } else if (dice < 20 && usesSessions) {
            useManagedSession(group, host, timeoutMs);
        } else if (dice < 27 && usesSessions) {
            writeInOrder(group, host, timeoutMs, cluster.numbers.pick(1, 2, 6));
        } else if (dice < 32 && !group.leaderships.recent().isEmpty()) {
            writeInTerm(group, cluster.pick(group.leaderships.recent()), timeoutMs);
        } else if (dice < 55) {
            write(group, host, timeoutMs, succeeded -> {});
        } else if (host instanceof FleetHost member) {
            read(group, member, timeoutMs);
        } else {
            query(group, host, timeoutMs, () -> {});
        }
    }

    private Caller pickCaller(GroupModel group) {
        if (remote.isEmpty() || cluster.numbers.chance(65)) {
            FleetHost host = cluster.pick(cluster.hosts);
            host.checkRepairCount(group);
            return host;
        }
        FleetClient client = cluster.pick(remote);
        client.open();
        if (cluster.numbers.chance(1)) {
            cluster.after(cluster.numbers.below(20), client::injectFault);
        }
        return client;
    }

    void write(GroupModel group, Caller host, long timeoutMs, Consumer<@Nullable FlotillaException> then) {
        long commandId = nextCommand++;
        byte[] command = command(commandId);
        Copies.Copy copy = host instanceof FleetHost member ? group.copies.on(member.id) : null;
        if (copy != null && copy.restoring) {
            cluster.reach("proposal during a restore");
        }
        long sentMs = cluster.nowMs();
        calls.<ProposalResult>request(
                host,
                "propose",
                timeoutMs,
                (node, timeout) -> node.propose(group.id, command, timeout, Routing.FORWARD),
                result -> {
                    group.history.onAcknowledged(commandId, result);
                    then.accept(null);
                },
                failure -> {
                    group.history.onFailed(commandId, failure);
                    cluster.require(
                            !(failure instanceof FlotillaException.Busy busy) || isExpected(busy, host, sentMs),
                            Invariant.BOUNDED,
                            () -> host + " refuses a proposal: " + failure.getMessage());
                    then.accept(failure);
                });
    }

    /**
     * The load is far below every limit but that of a full disk, unless the run has lowered the limit of admission, or
     * a client leaves large results unread.
     */
    private boolean isExpected(FlotillaException.Busy refusal, Caller caller, long sentMs) {
        String reason = String.valueOf(refusal.getMessage());
        boolean lowered = cluster.settings.limits().groupsInProgress() < InternalLimits.PRODUCTION.groupsInProgress();
        boolean unread = cluster.settings.largeResults()
                && caller instanceof FleetClient client
                && client.mayHaveBacklog(sentMs);
        return reason.contains("disk")
                || (lowered && reason.contains("request queue"))
                || (unread && reason.contains("memory for this connection"));
    }

    /** Writes as a leader's task would, also after that leadership has ended. */
    private void writeInTerm(GroupModel group, Leaderships.Start start, long timeoutMs) {
        long commandId = nextCommand++;
        group.leaderships.onFenced(commandId, start.term());
        calls.<ProposalResult>make(
                start.machine().host,
                "proposeInTerm",
                timeoutMs,
                (node, timeout) -> node.proposeInTerm(group.id, start.term(), command(commandId), timeout),
                result -> {
                    group.history.onAcknowledged(commandId, result);
                    cluster.reach("fenced proposal applied");
                },
                failure -> group.history.onFailed(commandId, failure));
    }

    private void useManagedSession(GroupModel group, Caller host, long timeoutMs) {
        long commandId = nextCommand++;
        calls.<ProposalResult>request(
                host,
                "managed propose",
                timeoutMs,
                (node, timeout) -> node.sessions().propose(group.id, managedCommand(commandId), timeout),
                result -> {
                    group.history.onAcknowledged(commandId, result);
                    cluster.reach(host instanceof FleetHost ? "managed proposal applied" : "client's session applied");
                },
                failure -> group.history.onFailed(commandId, failure));
    }

    /** Makes default proposals without waiting for their results, so that a fault can fall between two of them. */
    private void writeInOrder(GroupModel group, Caller host, long timeoutMs, long count) {
        long commandId = nextCommand++;
        String caller = host + " in its process " + host.process();
        calls.<ProposalResult>request(
                host,
                "default propose",
                timeoutMs,
                (node, timeout) -> node.propose(group.id, managedCommand(commandId), timeout),
                result -> {
                    group.history.onAcknowledged(commandId, result);
                    group.history.requireCallOrder(caller, commandId);
                    cluster.reach("default proposal applied");
                },
                failure -> {
                    group.history.onFailed(commandId, failure);
                    if (String.valueOf(failure.getMessage()).contains("a later command")) {
                        cluster.reach("default proposal passed");
                    }
                });
        if (count > 1) {
            cluster.after(cluster.numbers.pick(0, 1, 20), () -> writeInOrder(group, host, timeoutMs, count - 1));
        }
    }

    private byte[] command(long commandId) {
        cluster.proposedMs.put(commandId, cluster.nowMs());
        boolean large = cluster.settings.hasLargeCommands() && cluster.numbers.chance(10);
        return cluster.commands.create(commandId, large ? FleetSettings.LARGE_COMMAND_BYTES : drawCommandBytes());
    }

    /** With tiny parts, a few commands stay whole, so that both kinds share a log. */
    private int drawCommandBytes() {
        int typical = FleetSettings.TYPICAL_COMMAND_BYTES;
        if (!cluster.settings.hasTinyParts()) {
            return (int) cluster.numbers.pick(Long.BYTES, Long.BYTES, typical, FleetSettings.LONG_COMMAND_BYTES);
        }
        long dice = cluster.numbers.below(100);
        return dice < 5 ? Long.BYTES : dice < 15 ? FleetSettings.LONG_COMMAND_BYTES : typical;
    }

    /** Some runs with parts of the real size have commands that travel in pieces. */
    private byte[] managedCommand(long commandId) {
        if (!cluster.settings.largeResults()
                || cluster.settings.cutsCommands()
                || cluster.settings.lowersLogMemory()
                || !cluster.numbers.chance(5)) {
            return command(commandId);
        }
        cluster.proposedMs.put(commandId, cluster.nowMs());
        return cluster.commands.create(commandId, Limits.MAX_FRAME_BYTES + 1);
    }

    private void read(GroupModel group, FleetHost host, long timeoutMs) {
        ChainState atLeast = group.history.latest();
        long dice = cluster.numbers.below(4);
        String what = dice == 0 ? "read" : dice == 1 ? "read at an index" : "lease read";
        calls.<@Nullable Object>make(
                host,
                what,
                timeoutMs,
                (node, timeout) -> dice == 0
                        ? node.read(group.id, timedQuery(), timeout)
                        : dice == 1
                                ? node.reads().atIndex(group.id, atLeast.index(), QUERY, timeout)
                                : node.reads().withLease(group.id, timedQuery(), timeout),
                found -> {
                    group.history.onRead(what + " on " + host, atLeast, ChainState.decode(found));
                    cluster.reach(what);
                },
                failure -> {});
    }

    void query(GroupModel group, Caller client, long timeoutMs, Runnable onAnswer) {
        ChainState atLeast = group.history.latest();
        boolean lease = cluster.numbers.chance(50);
        calls.<byte @Nullable []>request(
                client,
                "query",
                timeoutMs,
                (node, timeout) -> lease
                        ? node.queryWithLease(group.id, timedQuery(), timeout)
                        : node.query(group.id, timedQuery(), timeout),
                found -> {
                    group.history.onRead("query on " + client, atLeast, ChainState.decode(found));
                    cluster.reach("client's query");
                    onAnswer.run();
                },
                failure -> {});
    }

    /** The query of a linearizable read holds its start time, which {@link ChainMachine} passes to the lease check. */
    private byte[] timedQuery() {
        return ByteBuffer.allocate(Long.BYTES).putLong(cluster.world.nowNs()).array();
    }

    private void useSession(GroupModel group, Caller host, long timeoutMs) {
        List<OpenSession> open = sessions.computeIfAbsent(group.id, id -> new ArrayList<>());
        open.removeIf(each -> each.host.process() != each.process);
        if (open.isEmpty() || cluster.numbers.chance(10)) {
            long process = host.process();
            calls.<Session>request(
                    host,
                    "openSession",
                    timeoutMs,
                    (node, timeout) -> node.openSession(group.id, timeout),
                    session -> open.add(new OpenSession(host, process, session, cluster.nowMs())),
                    failure -> {});
            return;
        }
        OpenSession chosen = cluster.pick(open);
        long commandId = nextCommand++;
        SessionCommand command = chosen.session.prepare(command(commandId));
        // Two callers propose the same command; it must be applied once.
        for (Caller through : List.of(chosen.host, host)) {
            calls.<ProposalResult>request(
                    through,
                    "session propose",
                    timeoutMs,
                    (node, timeout) -> node.propose(command, timeout),
                    result -> group.history.onAcknowledged(commandId, result),
                    failure -> {
                        if (failure instanceof FlotillaException.ResultUnavailable) {
                            group.history.onFailed(commandId, failure);
                            cluster.reach("result unavailable");
                        } else if (failure instanceof FlotillaException.SessionExpired) {
                            cluster.require(
                                    cluster.settings.limits().maxSessions() < Limits.MAX_SESSIONS
                                            || lostInRepair.contains(chosen.session),
                                    Invariant.CALLS_END,
                                    () -> through + " reports a live session as expired: " + failure.getMessage());
                            cluster.reach("session evicted");
                            open.remove(chosen);
                        }
                    });
        }
    }
}
