package io.flotilla.engine.routing;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.Routing;
import io.flotilla.codec.HostMessage;
import io.flotilla.engine.identity.DestroyedGroups;
import io.flotilla.engine.identity.Peers;
import io.flotilla.engine.runtime.CallbackExecutor;
import io.flotilla.engine.worker.ActiveReplicas;
import io.flotilla.engine.worker.GroupEvents;
import io.flotilla.engine.worker.Outbound;
import io.flotilla.engine.worker.Timers;
import io.flotilla.replica.ProposalLimit;
import io.flotilla.replica.Replica;
import io.flotilla.request.DistantProposal;
import io.flotilla.request.Proposal;
import io.flotilla.request.Request;
import io.flotilla.spi.Transport;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Routes proposals for groups with no local replica. Looks up the leader by querying candidate hosts in parallel,
 * without the command. The command is then forwarded as usual to the leader's host only, and is sent elsewhere only if
 * that host reports that it was not applied. Owned by the step worker.
 */
public final class RemoteGroupRouter {
    /** A group without a leader is asked for again after so long, and so is a host that keeps silent. */
    private static final long ASK_AGAIN_NS = 100_000_000;
    /** Who has not answered by then is not waited for. */
    private static final long SEARCH_NS = 1_000_000_000;
    /** Places that are remembered; beyond that all are forgotten, and found again. */
    private static final int MAX_KNOWN = 65_536;

    /** Where a group is led. */
    private record Place(String leaderHost, long groupUid) {}

    private static final class Search {
        final List<Proposal> waiting = new ArrayList<>();
        /** Hosts that were asked and have not answered. */
        final TreeSet<String> silent = new TreeSet<>();

        final long sinceNs;
        long askedNs;
        /** Some host has the group. */
        boolean exists;
        /** Some host could not be asked: this one has just been opened, perhaps. */
        boolean isPartial;

        Search(long nowNs) {
            sinceNs = nowNs;
            askedNs = nowNs;
        }
    }

    private final Peers peers;
    private final DestroyedGroups destroyed;
    private final ProposalLimit limit;
    private final ActiveReplicas groups;
    private final Timers timers;
    private final Outbound outbound;
    private final RequestForwarder forwarding;
    private final CallbackExecutor userCode;
    private final Consumer<Request> place;
    private final TreeMap<Long, Place> known = new TreeMap<>();
    private final TreeMap<Long, Search> searches = new TreeMap<>();

    /** @param place gets proposals whose group has a replica here meanwhile */
    public RemoteGroupRouter(
            Peers peers,
            DestroyedGroups destroyed,
            ProposalLimit limit,
            ActiveReplicas groups,
            Timers timers,
            Outbound outbound,
            RequestForwarder forwarding,
            CallbackExecutor userCode,
            Consumer<Request> place) {
        this.peers = peers;
        this.destroyed = destroyed;
        this.limit = limit;
        this.groups = groups;
        this.timers = timers;
        this.outbound = outbound;
        this.forwarding = forwarding;
        this.userCode = userCode;
        this.place = place;
    }

    public boolean isEmpty() {
        return searches.isEmpty();
    }

    /** Proposals that wait for an answer to where their group is. */
    public int count() {
        int count = 0;
        for (Search search : searches.values()) {
            count += search.waiting.size();
        }
        return count;
    }

    // ---- for callers here -------------------------------------------------------------------------------------------

    /** Takes a proposal that counts against the limit. */
    public void propose(Proposal proposal) {
        long groupId = proposal.groupId();
        Search search = searches.get(groupId);
        Place at = known.get(groupId);
        if (localReplica(groupId) != null) {
            handOver(proposal);
        } else if (search != null) {
            search.waiting.add(proposal);
        } else if (destroyed.contains(groupId)) {
            proposal.release();
            userCode.fail(proposal, new FlotillaException.GroupDestroyed(Outcome.NOT_APPLIED, groupId));
        } else if (at != null && !peers.pins().loads().isDraining(at.leaderHost, timers.nowNs())) {
            forwarding.send(proposal, at.leaderHost, at.groupUid);
        } else {
            search = new Search(timers.nowNs());
            search.waiting.add(proposal);
            searches.put(groupId, search);
            ask(groupId, search);
        }
    }

    /** Sends a proposal to the host that it names, or else to the leader of its group. */
    public void route(DistantProposal distant) {
        if (distant.toHost() == null) {
            propose(distant.proposal());
        } else {
            forwarding.send(distant.proposal(), distant.toHost(), 0);
        }
    }

    /** Serves a host call from a peer on the pool for user code. It counts against the limit while it is queued. */
    public void serve(Proposal call, GroupEvents events) {
        if (!call.chargeTo(limit)) {
            call.completeExceptionally(new FlotillaException.Busy("too many host calls are queued; back off"));
            return;
        }
        userCode.runOnPool(() -> {
            call.release();
            var unused = events.onCall(call, 0).whenComplete((answer, cause) -> {
                if (cause == null) {
                    call.answer(answer);
                } else {
                    call.completeExceptionally(cause);
                }
            });
        });
    }

    /** Takes over a proposal whose local replica is gone, and which counts against no limit. */
    public void adopt(Proposal proposal) {
        if (proposal.routing() != Routing.LOCAL_ONLY && proposal.chargeTo(limit)) {
            propose(proposal);
        } else {
            userCode.fail(proposal, new FlotillaException.NoLeader(proposal.groupId()));
        }
    }

    private @Nullable Replica localReplica(long groupId) {
        Replica replica = groups.find(groupId);
        return replica == null || replica.handle().isRemoved() ? null : replica;
    }

    /** Keeps a proposal that a host has refused since it does not lead the group, and that no longer counts; false if it does not wait. */
    public boolean holdBack(Request request, FlotillaException cause) {
        known.remove(request.groupId()); // the leader may be cut off, stopped or gone
        if (!PendingForwards.foundNoLeader(request, cause)
                || !(request instanceof Proposal proposal)
                || localReplica(proposal.groupId()) != null) {
            return false;
        }
        if (proposal.routing() != Routing.FORWARD
                || proposal.deadlineNs() - timers.nowNs() <= 0
                || !proposal.chargeTo(limit)) {
            return false;
        }
        // Who has just been asked says the same again: the next round is soon enough.
        Search search = searches.computeIfAbsent(proposal.groupId(), group -> new Search(timers.nowNs()));
        search.exists = true;
        search.waiting.add(proposal);
        return true;
    }

    private void ask(long groupId, Search search) {
        search.askedNs = timers.nowNs();
        if (search.exists || search.silent.isEmpty()) {
            search.silent.clear();
            Map<String, Transport.ConnectionInfo> connections =
                    peers.transport().connections();
            search.isPartial = !connections.values().stream().allMatch(RemoteGroupRouter::isConnected);
            for (String host : peers.pins().guides()) {
                if (isConnected(connections.get(host))) {
                    search.silent.add(host);
                }
            }
        }
        search.silent.forEach(host -> outbound.send(host, new HostMessage.GroupWanted(groupId)));
        endRound(groupId, search);
    }

    private static boolean isConnected(Transport.@Nullable ConnectionInfo connection) {
        return connection != null && connection.connected();
    }

    /** A host says whether it has the group, and who leads. */
    public void onGroupAt(HostMessage.GroupAt at, String fromHost) {
        Search search = searches.get(at.groupId());
        if (search == null || !search.silent.remove(fromHost)) {
            return;
        }
        search.exists |= at.groupUid() != 0;
        if (at.groupUid() != 0 && takesProposals(at.leaderHost())) {
            searches.remove(at.groupId());
            if (known.size() >= MAX_KNOWN) {
                known.clear();
            }
            known.put(at.groupId(), new Place(at.leaderHost(), at.groupUid()));
            search.waiting.forEach(proposal -> forwarding.send(proposal, at.leaderHost(), at.groupUid()));
        } else {
            endRound(at.groupId(), search);
        }
    }

    /** False while nobody leads, or a host that has not pinned this one's store yet and would drop what it is sent. One that is not connected is soon said to be. */
    private boolean takesProposals(String leaderHost) {
        return !leaderHost.isEmpty()
                && !peers.pins().isOwn(leaderHost)
                && (peers.pins().acceptsRequests(leaderHost)
                        || !isConnected(peers.transport().connections().get(leaderHost)));
    }

    private void endRound(long groupId, Search search) {
        if (!search.silent.isEmpty()) {
            return;
        }
        if (!search.exists) {
            if (!search.isPartial) {
                end(groupId, search, new FlotillaException.UnknownGroup(groupId));
            }
            return;
        }
        fail(search, proposal -> proposal.routing() != Routing.FORWARD, new FlotillaException.NoLeader(groupId));
        if (search.waiting.isEmpty()) {
            searches.remove(groupId);
        }
    }

    private void end(long groupId, Search search, FlotillaException cause) {
        searches.remove(groupId);
        fail(search, proposal -> true, cause);
    }

    private void fail(Search search, Predicate<Proposal> which, FlotillaException cause) {
        search.waiting.removeIf(proposal -> {
            boolean fails = which.test(proposal);
            if (fails) {
                proposal.release();
                userCode.fail(proposal, cause);
            }
            return fails;
        });
    }

    /** A replica of the group has come to this host. */
    private void handOver(Proposal proposal) {
        proposal.release();
        Replica replica = localReplica(proposal.groupId());
        if (replica == null || !proposal.chargeTo(replica.handle().limit())) {
            userCode.fail(proposal, new FlotillaException.NoLeader(proposal.groupId()));
        } else {
            place.accept(proposal);
        }
    }

    /** Looks at what callers wait for. */
    public void checkDeadlines(long nowNs) {
        if (searches.isEmpty()) {
            return;
        }
        for (Map.Entry<Long, Search> entry : new TreeMap<>(searches).entrySet()) {
            long groupId = entry.getKey();
            Search search = entry.getValue();
            if (localReplica(groupId) != null) {
                searches.remove(groupId);
                search.waiting.forEach(this::handOver);
                continue;
            }
            fail(search, proposal -> proposal.deadlineNs() - nowNs <= 0, late(groupId, search));
            if (search.waiting.isEmpty()) {
                searches.remove(groupId);
            } else if (!search.exists && nowNs - search.sinceNs >= SEARCH_NS) {
                end(groupId, search, new FlotillaException.UnknownGroup(groupId));
            } else if (nowNs - search.askedNs >= ASK_AGAIN_NS) {
                ask(groupId, search);
            }
        }
    }

    private static FlotillaException late(long groupId, Search search) {
        return search.exists
                ? new FlotillaException.NoLeader(groupId)
                : new FlotillaException.DeadlineExceeded(
                        Outcome.NOT_APPLIED, "the leader lookup for group " + groupId + " timed out");
    }

    /** Nothing reaches that host now. */
    public void onUnreachable(String hostId) {
        known.values().removeIf(at -> at.leaderHost.equals(hostId));
        for (Map.Entry<Long, Search> entry : new TreeMap<>(searches).entrySet()) {
            if (entry.getValue().silent.remove(hostId)) {
                endRound(entry.getKey(), entry.getValue());
            }
        }
    }

    /** A host reports that the group was destroyed. */
    public void onDestroyed(long groupId) {
        known.remove(groupId);
        Search search = searches.get(groupId);
        if (search != null) {
            end(groupId, search, new FlotillaException.GroupDestroyed(Outcome.NOT_APPLIED, groupId));
        }
    }

    /** No turn will come any more. */
    public void end(FlotillaException cause) {
        searches.values().forEach(search -> search.waiting.forEach(proposal -> proposal.completeExceptionally(cause)));
        searches.clear();
    }

    // ---- for other hosts --------------------------------------------------------------------------------------------

    /** A host that has no replica of a group asks where that is led. */
    public void onGroupWanted(long groupId, String fromHost) {
        Replica replica = localReplica(groupId);
        HostMessage.GroupAt answer = new HostMessage.GroupAt(groupId, 0, "");
        if (replica != null && replica.failure() == null) {
            // An unknown leader has an empty host.
            answer = new HostMessage.GroupAt(
                    groupId, replica.groupUid(), replica.handle().leader().hostId());
        }
        outbound.send(fromHost, answer);
    }
}
