package io.flotilla.engine.routing;

import static io.flotilla.engine.routing.RequestTable.State.FORWARDED;

import io.flotilla.FlotillaException;
import io.flotilla.codec.GroupCall;
import io.flotilla.codec.HostMessage;
import io.flotilla.codec.HostRequest;
import io.flotilla.codec.RequestCodec;
import io.flotilla.engine.flow.Priority;
import io.flotilla.engine.identity.Peers;
import io.flotilla.engine.routing.RequestTable.Entry;
import io.flotilla.engine.worker.ActiveReplicas;
import io.flotilla.engine.worker.Outbound;
import io.flotilla.replica.Replica;
import io.flotilla.request.GroupCallRequest;
import io.flotilla.request.Request;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/**
 * Ends the wait for a leader's answer to a query if its host falls silent or does not have the query, or if the group
 * has another leader and that host no longer answers for the group. A query that is only slow keeps waiting, because a
 * repetition would run beside it. A former leader itself refuses the queries that it has not begun. Owned by the step
 * worker.
 *
 * <p>Request ids rise, so the next id at each sweep tells the age of all forwarded requests, at no cost per request.
 */
final class LateReads {
    /** Each sweep checks at most this many targets, round robin, to limit traffic in overload. */
    private static final int CHECKS_PER_SWEEP = 256;

    /** The host to which queries of a group were sent. */
    private record Target(long groupId, String host) {}

    private static final Comparator<Target> ORDER =
            Comparator.comparingLong(Target::groupId).thenComparing(Target::host);

    private final RequestTable table;
    private final Peers peers;
    private final ActiveReplicas groups;
    private final Outbound outbound;

    private final BiConsumer<Request, FlotillaException> fail;

    /** The request ids of the queries that were late at the last sweep. */
    private final TreeMap<Target, List<Long>> late = new TreeMap<>(ORDER);
    /** The targets of late queries that owe the answer to a leader lookup, and how many. */
    private final Map<Target, Integer> unanswered = new TreeMap<>(ORDER);
    /** The next request id at each of the last three sweeps, newest first. */
    private final long[] sweptIds = new long[3];

    private long sweptNs;
    private Target lastChecked = new Target(Long.MIN_VALUE, "");

    LateReads(
            RequestTable table,
            Peers peers,
            ActiveReplicas groups,
            Outbound outbound,
            BiConsumer<Request, FlotillaException> fail) {
        this.table = table;
        this.peers = peers;
        this.groups = groups;
        this.outbound = outbound;

        this.fail = fail;
    }

    /** Sweeps twice in each response timeout. */
    void poll(long nextRequestId, long nowNs) {
        long periodNs = outbound.links().timings().responseTimeoutNs() / 2;
        if (sweptIds[0] != 0 && nowNs - sweptNs < periodNs) {
            return;
        }
        sweptNs = nowNs;

        sweepForwarded(sweptIds.length * periodNs, nowNs);
        checkTargets();
        System.arraycopy(sweptIds, 0, sweptIds, 1, sweptIds.length - 1);
        sweptIds[0] = nextRequestId;
    }

    /** Trusts a host only about its own leadership, because a third host may know an earlier leader. */
    void onLookupResponse(HostMessage.LeaderLookupResponse response, String fromHost) {
        long groupId = response.groupId();
        unanswered.remove(new Target(groupId, fromHost));
        if (response.leaderHost().equals(fromHost)) {
            late.tailMap(new Target(groupId, "")).keySet().stream()
                    .takeWhile(target -> target.groupId == groupId)
                    .filter(target -> unanswered.getOrDefault(target, 0) > 1)
                    .forEach(this::leave);
        }
    }

    /** Probes the host of each query that is a period old. One that is three periods old has had time to answer. */
    private void sweepForwarded(long silenceNs, long nowNs) {
        late.clear();
        for (long requestId : table.keysBelow(FORWARDED, sweptIds[0])) {
            Entry entry = table.first(FORWARDED, requestId);
            if (entry == null || !isQuery(entry.request())) {
                continue;
            }
            if (requestId < sweptIds[2] && outbound.links().isSilent(entry.host(), silenceNs, nowNs)) {
                end(requestId, entry, RoutingErrors.readUnanswered(entry.host()));
            } else {
                outbound.probe(entry.host());
                if (requestId < sweptIds[2]) {
                    checkForLoss(requestId, entry);
                }
                late.computeIfAbsent(new Target(entry.request().groupId(), entry.host()), any -> new ArrayList<>())
                        .add(requestId);
            }
        }
    }

    /** A full queue drops frames and keeps the connection. A check could overtake the pieces of a large query. */
    private void checkForLoss(long requestId, Entry entry) {
        HostRequest check =
                new HostRequest.QueryCheck(requestId, entry.request().groupId(), 0, 0);
        if (Forwarding.largePayload(entry.request()) == null
                && outbound.sender(entry.host()).tryAcquire(Priority.FRESH, RequestCodec.length(check))) {
            outbound.send(entry.host(), check);
        }
    }

    /** The step worker of the group answers a leader lookup. The transport of a host whose worker hangs still runs. */
    private void checkTargets() {
        unanswered.keySet().retainAll(late.keySet());
        for (int i = Math.min(CHECKS_PER_SWEEP, late.size()); i > 0; i--) {
            Target next = late.higherKey(lastChecked);
            lastChecked = next != null ? next : late.firstKey();
            outbound.send(lastChecked.host, new HostMessage.LeaderLookup(lastChecked.groupId));
            if (unanswered.merge(lastChecked, 1, Integer::sum) > 1) {
                findOtherLeader(lastChecked);
            }
        }
    }

    private void findOtherLeader(Target target) {
        String leader = knownLeader(target.groupId);
        if (leader.isEmpty()) {
            var connections = peers.transport().connections();
            peers.incarnations().knownPeers().stream()
                    .filter(host -> !host.equals(target.host) && LeaderLookup.isConnected(connections.get(host)))
                    .forEach(host -> outbound.send(host, new HostMessage.LeaderLookup(target.groupId)));
        } else if (!leader.equals(target.host)) {
            leave(target);
        }
    }

    private void leave(Target target) {
        for (long requestId : late.getOrDefault(target, List.of())) {
            Entry entry = table.first(FORWARDED, requestId);
            if (entry != null) {
                end(requestId, entry, RoutingErrors.leaderReplaced(target.groupId));
            }
        }
    }

    /** The leader's host according to the local replica; empty if there is no such replica, or it knows none. */
    private String knownLeader(long groupId) {
        Replica replica = groups.find(groupId);
        return replica == null || replica.failure() != null ? "" : replica.leaderHost();
    }

    private void end(long requestId, Entry entry, FlotillaException cause) {
        table.take(FORWARDED, requestId);

        fail.accept(entry.request(), cause);
    }

    private static boolean isQuery(Request request) {
        return request instanceof GroupCallRequest<?> call && call.call() instanceof GroupCall.Query;
    }
}
