package io.flotilla.engine.identity;

import io.flotilla.codec.HostMessage;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What the hosts have recently announced about their leaderships and their condition. Thread safe. */
public final class PeerLoads {
    /** How long an announcement stays valid. Hosts repeat their announcements at least once a second. */
    static final long EXPIRES_NS = 3_000_000_000L;

    /** Longer than the maintenance interval of a replica on a busy host. */
    private static final long LOCAL_LAG_NS = 6_000_000_000L;

    private record Count(int leaders, long atNs) {}

    private record Report(HostMessage.Condition condition, long atNs) {}

    private final Map<String, Report> reports = new TreeMap<>();
    private volatile long lagsUntilNs = Long.MIN_VALUE;

    private final Map<String, Long> drainingAtNs = new TreeMap<>();
    private final Map<String, Count> counts = new TreeMap<>();

    private final BadLinks downLinks = new BadLinks();
    private final BadLinks badLinks = new BadLinks();

    /** The links that are down now. */
    public BadLinks downLinks() {
        return downLinks;
    }

    /** The links that are down or in their wait, and the hosts that keep restarting. */
    public BadLinks badLinks() {
        return badLinks;
    }

    /** Records an announcement of a peer or of this host. */
    public void onBadLinks(String hostId, HostMessage.BadLinks links, long nowNs) {
        downLinks.onAnnounced(hostId, links.down(), List.of(), nowNs);
        List<String> peers = Stream.concat(links.down().stream(), links.unstable().stream())
                .distinct()
                .toList();
        badLinks.onAnnounced(hostId, peers, links.restarting(), nowNs);
    }

    public synchronized void onDraining(String hostId, boolean draining, long nowNs) {
        if (draining) {
            drainingAtNs.put(hostId, nowNs);
        } else {
            drainingAtNs.remove(hostId);
        }
    }

    public synchronized void onLeaderCount(String hostId, int leaders, long nowNs) {
        counts.put(hostId, new Count(leaders, nowNs));
    }

    /** Forgets the announcements of a host that has reconnected, possibly as a new process. */
    synchronized void forget(String hostId) {
        drainingAtNs.remove(hostId);
        counts.remove(hostId);
        reports.remove(hostId);
    }

    /** Whether that host's last announcement was a drain, however long ago. */
    public synchronized boolean hasAnnouncedDrain(String hostId) {
        return drainingAtNs.containsKey(hostId);
    }

    /** Whether that host has asked not to be given leaderships. */
    public synchronized boolean isDraining(String hostId, long nowNs) {
        Long announcedNs = drainingAtNs.get(hostId);
        return announcedNs != null && nowNs - announcedNs < EXPIRES_NS;
    }

    /** Records the condition of a peer or of this host. */
    public synchronized void onCondition(String hostId, HostMessage.Condition condition, long nowNs) {
        reports.put(hostId, new Report(condition, nowNs));
    }

    /** The last condition that a host announced, however long ago; null if it announced none. */
    public synchronized HostMessage.@Nullable Condition lastCondition(String hostId) {
        Report report = reports.get(hostId);
        return report == null ? null : report.condition;
    }

    /** False if that host is draining, or its log store is full or stalled. */
    public boolean acceptsLeaders(String hostId, long nowNs) {
        return !isDraining(hostId, nowNs) && !announces(hostId, HostMessage.Condition::blocked, nowNs);
    }

    public boolean isSlow(String hostId, long nowNs) {
        return announces(hostId, HostMessage.Condition::slow, nowNs);
    }

    public boolean isLagging(String hostId, long nowNs) {
        return announces(hostId, HostMessage.Condition::lagging, nowNs);
    }

    private synchronized boolean announces(String hostId, Predicate<HostMessage.Condition> flag, long nowNs) {
        Report report = reports.get(hostId);
        return report != null && nowNs - report.atNs < EXPIRES_NS && flag.test(report.condition);
    }

    /** Records that a state machine of this host has been behind for several seconds. */
    public void onLocalLag(long nowNs) {
        lagsUntilNs = nowNs + LOCAL_LAG_NS;
    }

    public boolean hasLocalLag(long nowNs) {
        return nowNs < lagsUntilNs;
    }

    /** Returns a new map with the leader count of each host that accepts leaderships. */
    public synchronized Map<String, Integer> leaderCounts(long nowNs) {
        Map<String, Integer> current = new TreeMap<>();
        counts.forEach((host, count) -> {
            if (nowNs - count.atNs < EXPIRES_NS && !isDraining(host, nowNs)) {
                current.put(host, count.leaders);
            }
        });
        return current;
    }
}
