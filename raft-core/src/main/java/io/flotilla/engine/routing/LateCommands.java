package io.flotilla.engine.routing;

import static io.flotilla.engine.routing.RequestTable.State.FORWARDED;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.codec.GroupCall;
import io.flotilla.codec.HostMessage;
import io.flotilla.codec.HostRequest;
import io.flotilla.codec.RequestCodec;
import io.flotilla.engine.flow.Priority;
import io.flotilla.engine.identity.Peers;
import io.flotilla.engine.routing.RequestTable.Entry;
import io.flotilla.engine.worker.ActiveReplicas;
import io.flotilla.engine.worker.Outbound;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.replica.Replica;
import io.flotilla.request.GroupCallRequest;
import io.flotilla.request.Proposal;
import io.flotilla.request.Request;
import io.flotilla.request.SessionAttempt;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Ends the wait for a forwarded session entry if its group gets another leader, or its host falls silent or does not
 * have it. Its session then repeats it. An entry that is only slow keeps waiting. A search for the leader, on which a
 * client's repetition depends, also ends with a new leader or a silent host. Owned by the step worker.
 *
 * <p>Request ids rise, so the next id at each sweep tells the age of all forwarded requests, at no cost per request.
 */
final class LateCommands {
    private static final int SWEEPS_PER_RESPONSE_TIMEOUT = 10;
    /** After this many sweeps, an idle host has had time to answer a probe. */
    private static final int PROBED_SWEEPS = 5;
    /** After this many sweeps, the leader is asked whether it has the entry. */
    private static final int CHECKED_SWEEPS = 15;
    /** Limits the groups whose leader is looked up at once, and so the traffic in overload. */
    private static final int MAX_LOOKUPS = 256;

    private final RequestTable table;
    private final Peers peers;
    private final ActiveReplicas groups;
    private final Outbound outbound;
    private final BiPredicate<Request, String> isLeaderSilent;
    private final BiConsumer<Request, FlotillaException> fail;
    /** The next request id at each of the last sweeps, newest first. */
    private final long[] sweptIds = new long[CHECKED_SWEEPS + 1];
    /** By group without a local replica: another host that claims to lead it; empty while it is being looked up. */
    private final Map<Long, String> claimedLeaders = new TreeMap<>();

    private long sweptNs;
    private long sweeps;

    LateCommands(
            RequestTable table,
            Peers peers,
            ActiveReplicas groups,
            Outbound outbound,
            BiPredicate<Request, String> isLeaderSilent,
            BiConsumer<Request, FlotillaException> fail) {
        this.table = table;
        this.peers = peers;
        this.groups = groups;
        this.outbound = outbound;
        this.isLeaderSilent = isLeaderSilent;
        this.fail = fail;
    }

    void poll(long nextRequestId, long nowNs) {
        long periodNs = outbound.links().timings().responseTimeoutNs() / SWEEPS_PER_RESPONSE_TIMEOUT;
        if (sweeps > 0 && nowNs - sweptNs < periodNs) {
            return;
        }
        sweptNs = nowNs;
        sweeps++;
        System.arraycopy(sweptIds, 0, sweptIds, 1, sweptIds.length - 1);
        sweptIds[0] = nextRequestId;
        sweep();
        if (sweeps % PROBED_SWEEPS == PROBED_SWEEPS - 1) {
            claimedLeaders.clear();
        }
    }

    /** Trusts a host only about its own leadership, because a third host may know an earlier leader. */
    void onLookupResponse(HostMessage.LeaderLookupResponse response, String fromHost) {
        if (response.leaderHost().equals(fromHost) && "".equals(claimedLeaders.get(response.groupId()))) {
            claimedLeaders.put(response.groupId(), fromHost);
        }
    }

    /** The answer to a check says "not applied", which is true only for a query. */
    FlotillaException withKnownOutcome(long requestId, Request request, FlotillaException answer) {
        boolean mayBeChecked = (requestId < sweptIds[CHECKED_SWEEPS] && isSessionEntry(request))
                || (request instanceof SessionAttempt attempt && attempt.wasChecked());
        return mayBeChecked && answer instanceof FlotillaException.LeadershipLost
                ? error("the command or its answer was lost on the way")
                : answer;
    }

    /**
     * Ends all of a group's entries at a host together, so that a newer one does not hold up the repetitions. A command
     * that was passed is not repeated, and ends alone.
     */
    private void sweep() {
        record Lost(String host, FlotillaException cause) {}
        Map<Long, Lost> lostByGroup = new TreeMap<>();
        for (long requestId : table.keysBelow(FORWARDED, sweptIds[1])) {
            Entry entry = table.first(FORWARDED, requestId);
            if (entry == null || !isWatched(entry.request())) {
                continue;
            }
            long groupId = entry.request().groupId();
            String problem = lostByGroup.containsKey(groupId) ? null : check(requestId, entry);
            if (problem != null && entry.request() instanceof SessionAttempt attempt && attempt.isPassed()) {
                table.take(FORWARDED, requestId);
                fail.accept(attempt, error(problem));
            } else if (problem != null) {
                lostByGroup.put(groupId, new Lost(entry.host(), error(problem)));
            }
        }
        if (lostByGroup.isEmpty()) {
            return;
        }
        List<Entry> ended = table.takeIf(FORWARDED, each -> {
            Lost lost = lostByGroup.get(each.request().groupId());
            return lost != null && lost.host.equals(each.host()) && isWatched(each.request());
        });
        for (Entry entry : ended) {
            fail.accept(
                    entry.request(),
                    Objects.requireNonNull(lostByGroup.get(entry.request().groupId())).cause);
        }
    }

    /** Returns why the entry should be repeated; null if it should not. */
    private @Nullable String check(long requestId, Entry entry) {
        Request request = entry.request();
        String host = entry.host();
        Replica replica = groups.find(request.groupId());
        boolean isLocal = replica != null && replica.failure() == null;
        String leader =
                replica != null && isLocal ? replica.leaderHost() : claimedLeaders.getOrDefault(request.groupId(), "");
        if (!leader.isEmpty() && !leader.equals(host)) {
            return "the leader of group " + request.groupId() + " changed before it answered";
        }
        if (requestId < sweptIds[PROBED_SWEEPS] && isLeaderSilent.test(request, host)) {
            return "the leader's host " + host + " fell silent before it answered";
        }
        if (outbound.links().isSilent(host, outbound.links().timings().electionTimeoutNs() / 4, sweptNs)) {
            outbound.probe(host);
        }
        if (!isSessionEntry(request) || requestId >= sweptIds[CHECKED_SWEEPS] || sweeps % PROBED_SWEEPS != 0) {
            // An attempt that holds up its session is checked at every sweep.
            if (request instanceof SessionAttempt attempt && attempt.delaysOthers() && !attempt.isLarge()) {
                attempt.onChecked();
                sendCheck(requestId, request, host);
            }
            return null;
        }
        if (!isLocal) {
            lookForOtherLeader(request.groupId(), host);
        }
        // A check could overtake the pieces of a large command.
        if (Forwarding.largePayload(request) == null) {
            sendCheck(requestId, request, host);
        }
        return null;
    }

    /** A leader whose step worker hangs is heard, but answers nothing. */
    private void lookForOtherLeader(long groupId, String formerHost) {
        if (claimedLeaders.size() < MAX_LOOKUPS && claimedLeaders.putIfAbsent(groupId, "") == null) {
            var connections = peers.transport().connections();
            peers.incarnations().knownPeers().stream()
                    .filter(host -> !host.equals(formerHost) && LeaderLookup.isConnected(connections.get(host)))
                    .forEach(host -> outbound.send(host, new HostMessage.LeaderLookup(groupId)));
        }
    }

    /** Asks whether the entry was lost, because a full queue drops frames and keeps the connection. */
    private void sendCheck(long requestId, Request request, String host) {
        HostRequest check = new HostRequest.QueryCheck(requestId, request.groupId(), 0, 0);
        if (outbound.sender(host).tryAcquire(Priority.FRESH, RequestCodec.length(check))) {
            outbound.send(host, check);
        }
    }

    private static FlotillaException error(String problem) {
        return new FlotillaException.LeadershipLost(Outcome.UNKNOWN, problem);
    }

    private static boolean isWatched(Request request) {
        return isSessionEntry(request)
                || (request instanceof GroupCallRequest<?> call && call.call() instanceof GroupCall.FindLeader);
    }

    static boolean isSessionEntry(Request request) {
        return request instanceof Proposal proposal && proposal.kind() == EntryKind.SESSION;
    }
}
