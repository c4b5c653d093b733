package io.flotilla.engine.worker;

import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The number of leaderships on each host during a drain. All step workers share it, so that they spread theirs evenly.
 * Thread safe.
 */
public final class LeaderCounts {
    private final Map<String, Integer> counts;

    /** Starts from a copy of the counts at the beginning of the drain. */
    public LeaderCounts(Map<String, Integer> initial) {
        counts = new TreeMap<>(initial);
    }

    /** Returns the host with the fewest leaderships, and counts one more for it. {@code hosts} must not be empty. */
    public synchronized String assign(List<String> hosts) {
        String chosen = Collections.min(hosts, Comparator.comparingInt(host -> counts.getOrDefault(host, 0)));
        counts.merge(chosen, 1, Integer::sum);
        return chosen;
    }
}
