package io.flotilla.host.balance;

import io.flotilla.config.LeaderBalancing;
import io.flotilla.engine.HostNetwork;
import io.flotilla.engine.flow.PeerLinks;
import io.flotilla.engine.identity.BadLinks;
import io.flotilla.engine.identity.PeerLoads;
import io.flotilla.host.calls.GroupCalls;
import io.flotilla.host.calls.RequestIntake;
import io.flotilla.model.Membership;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.request.TransferRequest;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongPredicate;
import java.util.function.Predicate;

/**
 * Moves leaderships off this host while it is slow, or reaches fewer members of a group than another voter. The host
 * does that itself, also under placement, because a driver on another host would depend on the bad link. Owned by the
 * {@link LeaderBalancer}.
 *
 * <p>Links that are down count first, then slowness, then links that work again but are still in their wait. A leader
 * first waits 3 s for the reports of the other hosts, and nothing moves on a tie. A group with a witness does not avoid
 * a thin link between its two full voters, because each write would then have only one copy.
 */
final class LeaderEviction {
    /**
     * The limit on transfers in flight. Clients are waiting, so it is half of a drain's, and not the pace of balancing.
     */
    private static final int MAX_TRANSFERS = 256;

    private static final Duration TRANSFER_TIMEOUT = Duration.ofSeconds(5);

    private record Transfer(String toHost, CompletableFuture<?> result) {}

    private final LeaderBalancing settings;
    private final RequestIntake requests;
    private final PeerLinks links;
    private final PeerLoads loads;
    private final BadLinks downLinks;
    private final BadLinks badLinks;
    private final String self;
    /** The transfers of the last batch, and the earlier ones that are in flight, by group. */
    private final Map<Long, Transfer> transfers = new TreeMap<>();
    /**
     * The position in the list of groups at which the next batch continues, so that refused transfers hold up no
     * others.
     */
    private int offset;

    LeaderEviction(LeaderBalancing settings, HostNetwork network, RequestIntake requests) {
        this.settings = settings;
        this.requests = requests;
        this.links = network.links();
        this.loads = network.incarnations().loads();
        this.downLinks = loads.downLinks();
        this.badLinks = loads.badLinks();
        this.self = network.hostId();
    }

    /** Whether this host may have to give up leaderships. A host that is down for all causes no search. */
    boolean isDue(long nowNs) {
        return loads.isSlow(self, nowNs)
                || downLinks.isAnyReachedByOthers(self, nowNs)
                || badLinks.isAnyReachedByOthers(self, nowNs);
    }

    /**
     * Starts the next batch of transfers.
     *
     * @param isBalanced whether the leader of a group may be moved
     * @param takesLeaders whether a host takes part in balancing
     */
    void run(List<ReplicaHandle> replicas, LongPredicate isBalanced, Predicate<String> takesLeaders, long nowNs) {
        Map<Long, Transfer> previous = new TreeMap<>(transfers);
        transfers.values().removeIf(transfer -> transfer.result.isDone());
        boolean slow = loads.isSlow(self, nowNs);
        boolean urgent = slow || downLinks.isAnyReachedByOthers(self, nowNs); // a link in its wait still works
        List<String> unreachable = badLinks.peersOf(self, nowNs);
        Map<String, Integer> counts = new TreeMap<>();
        replicas.forEach(handle -> counts.merge(handle.leader().hostId(), 1, Integer::sum));
        for (int seen = 0; seen < replicas.size() && transfers.size() < MAX_TRANSFERS; seen++) {
            offset = (offset + 1) % replicas.size();
            ReplicaHandle handle = replicas.get(offset);
            long groupId = handle.config().groupId();
            Membership membership = handle.membership();
            if (!LeaderBalancer.leads(handle)
                    || transfers.containsKey(groupId)
                    || !isBalanced.test(groupId)
                    || (!slow && unreachable.stream().noneMatch(membership::hasHost))) {
                continue;
            }
            List<String> targets = betterHosts(groupId, membership, takesLeaders, nowNs);
            if (!targets.isEmpty()) {
                Transfer last = previous.get(groupId);
                String target = Collections.min(
                        targets,
                        Comparator.<String, Boolean>comparing(host -> last != null && last.toHost.equals(host))
                                .thenComparingInt(host -> counts.getOrDefault(host, 0)));
                counts.merge(target, 1, Integer::sum);
                long voter = GroupCalls.voterOn(membership, target);
                TransferRequest request = urgent
                        ? TransferRequest.urgent(groupId, voter, TRANSFER_TIMEOUT.toNanos())
                        : TransferRequest.optional(groupId, voter, TRANSFER_TIMEOUT.toNanos());
                transfers.put(groupId, new Transfer(target, requests.submit(request)));
            }
        }
    }

    /**
     * Whether that host has no more bad links to the group's members than this one, so that it may get the leadership.
     * A bad link to that host is no tie, because the reports on its other links may be in flight.
     */
    boolean reachesAsMany(String host, Membership membership, long nowNs) {
        Collection<String> members = membership.all().values();
        return !badLinks.isBad(self, host, nowNs)
                && downLinks.count(host, members, nowNs) <= downLinks.count(self, members, nowNs)
                && badLinks.count(host, members, nowNs) <= badLinks.count(self, members, nowNs);
    }

    /**
     * The hosts that should lead the group instead of this one; empty if it may stay. Links that are down count first,
     * then slowness, then links in their wait: a slow host fails writes now, and a link in its wait only may.
     */
    private List<String> betterHosts(long groupId, Membership membership, Predicate<String> takesLeaders, long nowNs) {
        List<String> voters = membership.voters().values().stream()
                .filter(host -> host.equals(self)
                        || !links.isSilent(host, links.timings().attemptTimeoutNs(), nowNs))
                .toList();
        List<String> available = voters.stream()
                .filter(host -> host.equals(self) || (takesLeaders.test(host) && loads.acceptsLeaders(host, nowNs)))
                .toList();
        // A voter that announces nothing has unknown links, and might give the leadership back.
        boolean allAnnounce = voters.stream().allMatch(host -> badLinks.isAnnouncing(host, nowNs));
        List<String> connected = bestConnected(downLinks, available, membership, allAnnounce, nowNs);
        List<String> preferred = candidates(groupId, connected, nowNs);
        List<String> fast = connected.stream()
                .filter(host -> !loads.isSlow(host, nowNs) || preferred.contains(host))
                .toList();
        List<String> best = bestConnected(badLinks, fast, membership, allAnnounce, nowNs);
        return best.contains(self) ? List.of() : candidates(groupId, best, nowNs);
    }

    /**
     * Drops the hosts that are worse than this one while it is among them, and if all announce, those that are worse
     * than another.
     */
    private List<String> bestConnected(
            BadLinks bad, List<String> hosts, Membership membership, boolean allAnnounce, long nowNs) {
        Collection<String> members = membership.all().values();
        int limit = hosts.contains(self) ? bad.count(self, members, nowNs) : Integer.MAX_VALUE;
        List<String> eligible = hosts.stream()
                .filter(host -> bad.count(host, members, nowNs) <= limit)
                .toList();
        return eligible.stream()
                .filter(host -> !allAnnounce
                        || eligible.stream().noneMatch(other -> bad.reachesMore(other, host, members, nowNs)))
                .toList();
    }

    private List<String> candidates(long groupId, List<String> hosts, long nowNs) {
        return settings.candidates(groupId, hosts, host -> loads.isSlow(host, nowNs));
    }
}
