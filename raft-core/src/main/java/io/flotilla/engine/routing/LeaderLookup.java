package io.flotilla.engine.routing;

import io.flotilla.codec.HostMessage;
import io.flotilla.engine.identity.Peers;
import io.flotilla.engine.worker.Outbound;
import io.flotilla.engine.worker.Timers;
import io.flotilla.request.Request;
import io.flotilla.spi.Transport;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Finds and caches the leaders of groups that have no local replica, by asking all connected peers in parallel. The
 * requests that wait for a lookup are in the {@link RequestRouter}. Owned by the step worker.
 */
final class LeaderLookup {
    /** The interval at which a lookup is repeated, if the group has no leader or a peer does not answer. */
    private static final long REPEAT_NS = 100_000_000;

    /** The cache is cleared when it holds this many leaders. */
    private static final int MAX_CACHED = 65_536;

    record Leader(String hostId, long groupUid) {}

    enum Result {
        /** Responses are outstanding. */
        PENDING,
        /** The leader is in the cache. */
        FOUND,
        /** The group exists, but no peer knows a leader. The lookup is repeated. */
        NO_LEADER,
        UNKNOWN_GROUP
    }

    private static final class Lookup {
        /** The peers that were asked and have not answered. */
        final TreeSet<String> unanswered = new TreeSet<>();

        /** The peers that were asked in the current round. */
        final TreeSet<String> asked = new TreeSet<>();
        /** Whether a referral has named a peer that is not connected yet, so that the round must be repeated. */
        boolean awaitsReferred;

        final long startedNs;
        long sentNs;
        /** Whether any peer has answered. */
        boolean answered;
        /** Whether some peer has a replica of the group. */
        boolean groupExists;
        /** The peers that were not connected, for example because this host has just started. */
        final TreeSet<String> unreachable = new TreeSet<>();
        /** The requests that have arrived since all peers were last asked. The answers may predate their group. */
        final List<Request> joined = new ArrayList<>(0);

        Lookup(long nowNs) {
            startedNs = nowNs;
            sentNs = nowNs;
        }
    }

    private final Peers peers;
    private final Timers timers;
    private final Outbound outbound;
    private final TreeMap<Long, Leader> cache = new TreeMap<>();
    private final TreeMap<Long, Lookup> lookups = new TreeMap<>();

    LeaderLookup(Peers peers, Timers timers, Outbound outbound) {
        this.peers = peers;
        this.timers = timers;
        this.outbound = outbound;
    }

    /** The cached leader; null if there is none. */
    @Nullable
    Leader leader(long groupId) {
        return cache.get(groupId);
    }

    void evict(long groupId) {
        cache.remove(groupId);
    }

    /** A copy of the groups whose lookup is running. */
    List<Long> groupsBeingLookedUp() {
        return List.copyOf(lookups.keySet());
    }

    /** Whether a peer has reported, during the current lookup, that the group exists. */
    boolean groupExists(long groupId) {
        Lookup lookup = lookups.get(groupId);
        return lookup != null && lookup.groupExists;
    }

    /** Whether the running lookup has taken a response timeout. */
    boolean isLate(long groupId) {
        Lookup lookup = lookups.get(groupId);
        return lookup != null
                && timers.nowNs() - lookup.startedNs
                        >= outbound.links().timings().responseTimeoutNs();
    }

    /** Starts a lookup, unless one is running or the cached leader is usable. */
    Result find(Request request) {
        long groupId = request.groupId();
        Lookup running = lookups.get(groupId);
        if (running != null) {
            running.joined.add(request);
            return Result.PENDING;
        }
        Leader cached = cache.get(groupId);
        if (cached != null && !isSilent(cached.hostId) && !peers.isDraining(cached.hostId, timers.nowNs())) {
            return Result.FOUND;
        }
        return start(groupId);
    }

    /** Whether a host has sent nothing for an election timeout. If it is only idle, it answers the next lookup. */
    boolean isSilent(String hostId) {
        return outbound.links().isSilent(hostId, outbound.links().timings().electionTimeoutNs(), timers.nowNs());
    }

    Result start(long groupId) {
        Lookup lookup = new Lookup(timers.nowNs());
        lookups.put(groupId, lookup);
        return send(groupId, lookup);
    }

    /** Schedules a lookup after a host has refused a request. Asking at once would get the same answers. */
    void findLater(long groupId) {
        lookups.computeIfAbsent(groupId, unused -> new Lookup(timers.nowNs())).groupExists = true;
    }

    /** The requests that have joined the running lookup since all peers were last asked. */
    Set<Request> joinedLate(long groupId) {
        Lookup lookup = lookups.get(groupId);
        return new LinkedHashSet<>(lookup == null ? List.of() : lookup.joined);
    }

    /** Names the peers that have not answered the running lookup, with the remedy; empty if there are none. */
    String describeSilentPeers(long groupId) {
        Lookup lookup = lookups.get(groupId);
        List<String> parts = new ArrayList<>();
        if (lookup != null && !lookup.unreachable.isEmpty()) {
            parts.add("hosts " + lookup.unreachable + " are not connected; check them and the network");
        }
        if (lookup != null && !lookup.unanswered.isEmpty()) {
            parts.add("hosts " + lookup.unanswered + " are connected, but have not answered; "
                    + peers.addresses().describeDialBack());
        }
        return String.join("; ", parts);
    }

    void end(long groupId) {
        lookups.remove(groupId);
    }

    /** Repeats a lookup if that is due. */
    Result poll(long groupId) {
        Lookup lookup = lookups.get(groupId);
        if (lookup == null) {
            return Result.PENDING;
        }
        // Until a peer answers, nothing is known about the group. The peers may still be connecting.
        if (!lookup.groupExists
                && lookup.answered
                && timers.nowNs() - lookup.startedNs
                        >= outbound.links().timings().responseTimeoutNs()) {
            return Result.UNKNOWN_GROUP;
        }
        return timers.nowNs() - lookup.sentNs >= REPEAT_NS ? send(groupId, lookup) : Result.PENDING;
    }

    private Result send(long groupId, Lookup lookup) {
        lookup.sentNs = timers.nowNs();
        if (lookup.awaitsReferred || lookup.groupExists || !lookup.joined.isEmpty() || lookup.unanswered.isEmpty()) {
            lookup.joined.clear();
            lookup.unanswered.clear();
            Map<String, Transport.ConnectionInfo> connections =
                    peers.transport().connections();
            lookup.unreachable.clear();
            lookup.unreachable.addAll(connections.keySet());
            lookup.unreachable.removeIf(host -> isConnected(connections.get(host)));
            for (String host : peers.incarnations().knownPeers()) {
                if (isConnected(connections.get(host))) {
                    lookup.unanswered.add(host);
                }
            }
            lookup.asked.clear();
            lookup.asked.addAll(lookup.unanswered);
            lookup.awaitsReferred = false;
        }
        lookup.unanswered.forEach(host -> outbound.send(host, new HostMessage.LeaderLookup(groupId)));
        return resultOf(lookup);
    }

    Result onResponse(HostMessage.LeaderLookupResponse response, String fromHost) {
        Lookup lookup = lookups.get(response.groupId());
        if (lookup == null || !lookup.unanswered.remove(fromHost)) {
            return Result.PENDING;
        }
        lookup.answered = true;
        for (String referred : peers.addresses().referredHosts()) {
            if (!lookup.asked.contains(referred)) {
                lookup.unreachable.add(referred);
                lookup.awaitsReferred = true;
            }
        }
        lookup.groupExists |= response.groupUid() != 0;
        if (response.groupUid() == 0
                || !acceptsRequests(response.leaderHost())
                || (lookup.awaitsReferred && lookup.unreachable.contains(response.leaderHost()))) {
            return resultOf(lookup);
        }
        if (cache.size() >= MAX_CACHED) {
            cache.clear();
        }
        cache.put(response.groupId(), new Leader(response.leaderHost(), response.groupUid()));
        return Result.FOUND;
    }

    /** Evicts the leaders on a host that has become unreachable. */
    void evictHost(String hostId) {
        cache.values().removeIf(leader -> leader.hostId.equals(hostId));
    }

    /** Stops waiting for the response of an unreachable host. */
    Result onUnreachable(long groupId, String hostId) {
        Lookup lookup = lookups.get(groupId);
        if (lookup == null || !lookup.unanswered.remove(hostId)) {
            return Result.PENDING;
        }
        lookup.unreachable.add(hostId);
        return resultOf(lookup);
    }

    private static Result resultOf(Lookup lookup) {
        if (!lookup.unanswered.isEmpty()) {
            return Result.PENDING;
        }
        if (lookup.groupExists) {
            return Result.NO_LEADER;
        }
        return lookup.unreachable.isEmpty() ? Result.UNKNOWN_GROUP : Result.PENDING;
    }

    /**
     * Whether requests can be forwarded to that host. A connected host drops them until it has persisted this host's
     * store incarnation, and cannot answer until it has connected too. A disconnected host counts as accepting, because
     * sending to it fails at once.
     */
    private boolean acceptsRequests(String leaderHost) {
        return !leaderHost.isEmpty()
                && !peers.isOwn(leaderHost)
                && ((peers.incarnations().acceptsRequests(leaderHost)
                                && outbound.links().hasSent(leaderHost)
                                && !isSilent(leaderHost))
                        || !isConnected(peers.transport().connections().get(leaderHost)));
    }

    static boolean isConnected(Transport.@Nullable ConnectionInfo connection) {
        return connection != null && connection.connected();
    }
}
