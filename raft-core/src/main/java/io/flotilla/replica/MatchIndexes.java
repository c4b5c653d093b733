package io.flotilla.replica;

import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** A leader's match index per replica id, stored more compactly than in a map. Immutable. */
final class MatchIndexes {
    static final MatchIndexes NONE = new MatchIndexes(Map.of());

    /** Replica ids and their indexes, alternating. */
    private final long[] pairs;

    MatchIndexes(Map<Long, Long> indexes) {
        pairs = new long[2 * indexes.size()];
        int at = 0;
        for (Map.Entry<Long, Long> entry : indexes.entrySet()) {
            pairs[at++] = entry.getKey();
            pairs[at++] = entry.getValue();
        }
    }

    SortedMap<Long, Long> toMap() {
        if (pairs.length == 0) {
            return Collections.emptySortedMap();
        }
        SortedMap<Long, Long> indexes = new TreeMap<>();
        for (int at = 0; at < pairs.length; at += 2) {
            indexes.put(pairs[at], pairs[at + 1]);
        }
        return Collections.unmodifiableSortedMap(indexes);
    }
}
