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
import io.flotilla.engine.runtime.CallbackExecutor;
import io.flotilla.engine.worker.ActiveReplicas;
import io.flotilla.engine.worker.Outbound;
import io.flotilla.replica.Replica;
import io.flotilla.request.GroupCallRequest;
import io.flotilla.request.Request;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/**
 * Ends the wait for a leader's answer to a query if its host falls silent or does not have the query, or the group gets
 * another leader. A query that is only slow keeps waiting, because a repetition would run beside it. Owned by the step
 * worker.
 *
 * <p>Request ids rise, so the next id at each sweep tells the age of all forwarded requests, at no cost per request.
 */
final class LateReads {
    /** Each sweep looks up the leaders of at most this many groups, round robin, to limit traffic in overload. */
    private static final int LOOKUPS_PER_SWEEP = 256;

    /** A leader that is cut off claims to lead for two election timeouts, which is less than this many sweeps. */
    private static final int FORMER_LEADER_SWEEPS = 6;

    private record FormerLeader(String host, long leftNs) {}

    private final RequestTable table;
    private final Peers peers;
    private final ActiveReplicas groups;
    private final Outbound outbound;
    private final CallbackExecutor userCode;
    private final BiConsumer<Request, FlotillaException> fail;

    /** The queries of local callers that a local leader serves. A remote caller watches its own. */
    private final List<GroupCallRequest<?>> local = new ArrayList<>(0);
    /** By group: the request ids of the queries that were late at the last sweep, and need a leader lookup. */
    private final TreeMap<Long, List<Long>> late = new TreeMap<>();
    /** By group: the host that its queries have left recently. */
    private final TreeMap<Long, FormerLeader> formerLeaders = new TreeMap<>();
    /** The next request id at each of the last three sweeps, newest first. */
    private final long[] sweptIds = new long[3];

    private long sweptNs;
    private long lastLookedUp = Long.MIN_VALUE;

    LateReads(
            RequestTable table,
            Peers peers,
            ActiveReplicas groups,
            Outbound outbound,
            CallbackExecutor userCode,
            BiConsumer<Request, FlotillaException> fail) {
        this.table = table;
        this.peers = peers;
        this.groups = groups;
        this.outbound = outbound;
        this.userCode = userCode;
        this.fail = fail;
    }

    /** Whether {@link #poll} has nothing to do, provided that no request is forwarded. */
    boolean isEmpty() {
        return local.isEmpty();
    }

    void onServedLocally(GroupCallRequest<?> call) {
        if (!call.isForRemoteCaller() && isQuery(call)) {
            local.add(call);
        }
    }

    /** Sweeps twice in each response timeout. */
    void poll(long nextRequestId, long nowNs) {
        if (!local.isEmpty()) {
            local.removeIf(GroupCallRequest::isDone);
        }
        long periodNs = outbound.links().timings().responseTimeoutNs() / 2;
        if (sweptIds[0] != 0 && nowNs - sweptNs < periodNs) {
            return;
        }
        sweptNs = nowNs;
        formerLeaders.values().removeIf(former -> nowNs - former.leftNs > FORMER_LEADER_SWEEPS * periodNs);
        local.removeIf(this::leaveFormerLeader);
        sweepForwarded(sweptIds.length * periodNs, nowNs);
        lookUpLeaders();
        System.arraycopy(sweptIds, 0, sweptIds, 1, sweptIds.length - 1);
        sweptIds[0] = nextRequestId;
    }

    /**
     * Trusts a host only about its own leadership, because a third host may know an earlier leader. A former leader
     * may not know that it is deposed, so its claim takes no query from its successor.
     */
    void onLookupResponse(HostMessage.LeaderLookupResponse response, String fromHost) {
        boolean leads = response.leaderHost().equals(fromHost);
        FormerLeader former = formerLeaders.get(response.groupId());
        if (leads && former != null && former.host.equals(fromHost)) {
            return;
        }
        for (long requestId : late.getOrDefault(response.groupId(), List.of())) {
            Entry entry = table.first(FORWARDED, requestId);
            if (entry != null && leads != entry.host().equals(fromHost)) {
                end(requestId, entry, RoutingErrors.leaderReplaced(response.groupId()));
            }
        }
    }

    private boolean leaveFormerLeader(GroupCallRequest<?> call) {
        String leader = knownLeader(call.groupId());
        if (leader.isEmpty() || peers.isOwn(leader)) {
            return false;
        }
        // The local read owns the call's memory permit, and releases it when it ends.
        userCode.run(() -> call.completeExceptionally(RoutingErrors.leaderReplaced(call.groupId())));
        return true;
    }

    /** Probes the host of each query that is a period old. One that is three periods old has had time to answer. */
    private void sweepForwarded(long silenceNs, long nowNs) {
        late.clear();
        for (long requestId : table.keysBelow(FORWARDED, sweptIds[0])) {
            Entry entry = table.first(FORWARDED, requestId);
            if (entry == null || !isQuery(entry.request())) {
                continue;
            }
            long groupId = entry.request().groupId();
            String leader = knownLeader(groupId);
            if (requestId < sweptIds[2] && outbound.links().isSilent(entry.host(), silenceNs, nowNs)) {
                end(requestId, entry, RoutingErrors.readUnanswered(entry.host()));
            } else if (!leader.isEmpty() && !leader.equals(entry.host())) {
                end(requestId, entry, RoutingErrors.leaderReplaced(groupId));
            } else {
                outbound.probe(entry.host());
                if (requestId < sweptIds[2]) {
                    checkForLoss(requestId, entry);
                }
                if (leader.isEmpty()) {
                    late.computeIfAbsent(groupId, group -> new ArrayList<>()).add(requestId);
                }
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

    private void lookUpLeaders() {
        if (late.isEmpty()) {
            return;
        }
        var connections = peers.transport().connections();
        List<String> hosts = peers.incarnations().knownPeers().stream()
                .filter(host -> LeaderLookup.isConnected(connections.get(host)))
                .toList();
        for (int i = Math.min(LOOKUPS_PER_SWEEP, late.size()); i > 0; i--) {
            Long next = late.higherKey(lastLookedUp);
            lastLookedUp = next != null ? next : late.firstKey();
            for (String host : hosts) {
                outbound.send(host, new HostMessage.LeaderLookup(lastLookedUp));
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
        formerLeaders.put(entry.request().groupId(), new FormerLeader(entry.host(), sweptNs));
        fail.accept(entry.request(), cause);
    }

    private static boolean isQuery(Request request) {
        return request instanceof GroupCallRequest<?> call && call.call() instanceof GroupCall.Query;
    }
}
