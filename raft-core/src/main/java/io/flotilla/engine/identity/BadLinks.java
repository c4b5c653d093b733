package io.flotilla.engine.identity;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The links that this host and its peers have announced as bad. A link is bad if either of its ends says so. All hosts
 * judge by the same announcements, so none returns a leadership that another has moved. A host that keeps restarting
 * has a bad link to itself if any host says so: that counts against it in all its groups, and against no other host.
 * Thread safe.
 */
public final class BadLinks {
    /**
     * The time by which two hosts may differ in announcing the same event, such as the crash of a third. They last
     * heard it up to a second apart, check once a second, and the announcement may be queued.
     */
    private static final long SKEW_NS = 3_000_000_000L;

    /** The period in which a host has announced a link. */
    private record Period(long firstNs, long lastNs) {}

    /** The announcements of one host. */
    private static final class Reports {
        /** By peer. Includes the links that have just recovered. */
        final Map<String, Period> links = new TreeMap<>();

        /** The peers that keep restarting, and those that have just recovered. */
        final Map<String, Period> restarting = new TreeMap<>();

        long lastNs;

        void update(Map<String, Period> periods, List<String> peers, long nowNs) {
            for (String peer : peers) {
                Period known = periods.get(peer);
                periods.put(peer, new Period(known != null && known.lastNs == lastNs ? known.firstNs : nowNs, nowNs));
            }
            periods.values().removeIf(period -> nowNs - period.lastNs > PeerLoads.EXPIRES_NS + SKEW_NS);
        }

        /** For how long the announcement has lasted; -1 if it is not current. */
        long ageNs(@Nullable Period period, long nowNs) {
            return period != null && period.lastNs == lastNs && nowNs - lastNs < PeerLoads.EXPIRES_NS
                    ? period.lastNs - period.firstNs
                    : -1;
        }
    }

    private final Map<String, Reports> byHost = new TreeMap<>();

    /** Records an announcement of a peer or of this host. */
    synchronized void onAnnounced(String hostId, List<String> peers, List<String> restarting, long nowNs) {
        byHost.values().removeIf(old -> nowNs - old.lastNs >= PeerLoads.EXPIRES_NS + SKEW_NS);
        Reports reports = byHost.computeIfAbsent(hostId, id -> new Reports());
        reports.update(reports.links, peers, nowNs);
        reports.update(reports.restarting, restarting, nowNs);
        reports.lastNs = nowNs;
    }

    /** Whether any host currently announces a bad link. */
    public synchronized boolean isAnyBad(long nowNs) {
        return byHost.values().stream()
                .anyMatch(
                        reports -> Stream.concat(reports.links.values().stream(), reports.restarting.values().stream())
                                .anyMatch(period -> reports.ageNs(period, nowNs) >= 0));
    }

    /** Whether that host currently announces its bad links, even if it has none. */
    public synchronized boolean isAnnouncing(String hostId, long nowNs) {
        Reports reports = byHost.get(hostId);
        return reports != null && nowNs - reports.lastNs < PeerLoads.EXPIRES_NS;
    }

    public synchronized boolean isBad(String one, String other, long nowNs) {
        return ageNs(one, other, nowNs) >= 0 || ageNs(other, one, nowNs) >= 0;
    }

    /** The hosts to which that host has a bad link, in ascending order. */
    public synchronized List<String> peersOf(String hostId, long nowNs) {
        Set<String> peers = new TreeSet<>(byHost.keySet());
        peers.add(hostId);
        Reports own = byHost.get(hostId);
        if (own != null) {
            peers.addAll(own.links.keySet());
        }
        return peers.stream().filter(peer -> isBad(hostId, peer, nowNs)).toList();
    }

    /** Whether that host has a bad link to a peer that some third host reaches. */
    public synchronized boolean isAnyReachedByOthers(String hostId, long nowNs) {
        return peersOf(hostId, nowNs).stream()
                .anyMatch(peer ->
                        byHost.keySet().stream().anyMatch(third -> !third.equals(peer) && !isBad(third, peer, nowNs)));
    }

    /** The number of {@code members} to which that host has a bad link. */
    public synchronized int count(String hostId, Collection<String> members, long nowNs) {
        return (int)
                members.stream().filter(member -> isBad(hostId, member, nowNs)).count();
    }

    /**
     * Whether {@code one} reaches more of {@code members} than {@code other}, and not just because an announcement is
     * late.
     */
    public synchronized boolean reachesMore(String one, String other, Collection<String> members, long nowNs) {
        int margin = 0;
        for (String member : members) {
            margin += Math.max(ageNs(other, member, nowNs), ageNs(member, other, nowNs)) >= SKEW_NS ? 1 : 0;
            margin -= wasAnnounced(one, member) || wasAnnounced(member, one) ? 1 : 0;
        }
        return margin > 0;
    }

    /** For how long a host has been announcing its link to a peer; -1 if it does not now. */
    private long ageNs(String hostId, String peer, long nowNs) {
        if (hostId.equals(peer)) {
            return byHost.values().stream()
                    .mapToLong(reports -> reports.ageNs(reports.restarting.get(peer), nowNs))
                    .max()
                    .orElse(-1);
        }
        Reports reports = byHost.get(hostId);
        return reports == null ? -1 : reports.ageNs(reports.links.get(peer), nowNs);
    }

    private boolean wasAnnounced(String hostId, String peer) {
        if (hostId.equals(peer)) {
            return byHost.values().stream().anyMatch(reports -> reports.restarting.containsKey(peer));
        }
        Reports reports = byHost.get(hostId);
        return reports != null && reports.links.containsKey(peer);
    }
}
