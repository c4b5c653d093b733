package io.flotilla;

import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The result of {@link Groups#checkConsistency}.
 *
 * @param groupId the group
 * @param index the log index at which the states were hashed; 0 if no state was hashed
 * @param hashes the hexadecimal hash of each replica, by host id
 * @param failures why the other replicas have no hash, by host id
 */
public record ConsistencyReport(
        long groupId, long index, SortedMap<String, String> hashes, SortedMap<String, String> failures) {
    public ConsistencyReport {
        hashes = Collections.unmodifiableSortedMap(new TreeMap<>(hashes));
        failures = Collections.unmodifiableSortedMap(new TreeMap<>(failures));
    }

    /** Returns the hosts whose hash is not shared by more than half of the hashed replicas. */
    public List<String> divergent() {
        return hashes.keySet().stream()
                .filter(host -> 2 * Collections.frequency(hashes.values(), hashes.get(host)) <= hashes.size())
                .toList();
    }

    /** Returns whether more than half of all replicas, including those without a hash, share one hash. */
    public boolean hasMajority() {
        return 2 * (hashes.size() - divergent().size()) > hashes.size() + failures.size();
    }

    /** Returns whether every replica was hashed and all hashes are equal. */
    public boolean isConsistent() {
        return failures.isEmpty() && divergent().isEmpty();
    }
}
