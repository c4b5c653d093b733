package io.flotilla.engine.identity;

import java.util.Map;
import java.util.TreeMap;

/** What other hosts have recently announced about their leaderships. Thread safe. */
public final class PeerLoads {
    /** How long an announcement stays valid. Hosts repeat their announcements at least once a second. */
    private static final long EXPIRES_NS = 3_000_000_000L;

    private record Count(int leaders, long atNs) {}

    private final Map<String, Long> drainingAtNs = new TreeMap<>();
    private final Map<String, Count> counts = new TreeMap<>();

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
    }

    /** Whether that host has asked not to be given leaderships. */
    public synchronized boolean isDraining(String hostId, long nowNs) {
        Long announcedNs = drainingAtNs.get(hostId);
        return announcedNs != null && nowNs - announcedNs < EXPIRES_NS;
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
