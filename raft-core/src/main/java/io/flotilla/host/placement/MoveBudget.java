package io.flotilla.host.placement;

import io.flotilla.placement.PlacementConfig;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Counts the moves in progress against the configured limits, and against a limit on the bytes that a host moves. */
final class MoveBudget {
    /** A host may take part in this many moves, however large they are. */
    static final int LARGE_MOVES_PER_HOST = 2;

    static final long BYTES_PER_HOST = 256L << 20;

    private final PlacementConfig.Balancing limits;
    private final Map<Long, Long> sizes;
    private final Map<String, Integer> movesByHost = new TreeMap<>();
    private final Map<String, Long> bytesByHost = new TreeMap<>();
    private int moves;

    /** Creates an unused budget. A group that {@code sizes} lacks counts as large. */
    MoveBudget(PlacementConfig.Balancing limits, Map<Long, Long> sizes) {
        this.limits = limits;
        this.sizes = sizes;
    }

    /** Counts a move in which these hosts gain or lose a replica. */
    void add(long groupId, List<String> hosts) {
        moves++;
        for (String host : hosts) {
            movesByHost.merge(host, 1, Integer::sum);
            bytesByHost.merge(host, bytesOf(groupId), Long::sum);
        }
    }

    /** As {@link #add}, unless that would exceed a limit. */
    boolean tryAdd(long groupId, List<String> hosts) {
        boolean fits = moves < limits.maxMoves()
                && hosts.stream()
                        .allMatch(host -> movesByHost.getOrDefault(host, 0) < limits.maxMovesPerHost()
                                && bytesByHost.getOrDefault(host, 0L) + bytesOf(groupId) <= BYTES_PER_HOST);
        if (fits) {
            add(groupId, hosts);
        }
        return fits;
    }

    private long bytesOf(long groupId) {
        return Math.min(sizes.getOrDefault(groupId, Long.MAX_VALUE), BYTES_PER_HOST / LARGE_MOVES_PER_HOST);
    }
}
