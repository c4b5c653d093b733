package io.flotilla.engine.snapshot;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Limits a host's concurrent snapshot transfers, in FIFO order. Waiting and active transfers must keep calling
 * {@code take}; one that has not for 15 s can be evicted. Thread safe.
 */
final class TransferSlots {
    /** Longer than a part of a snapshot may take. */
    private static final long PATIENCE_NS = 15_000_000_000L;

    private final int count;
    /** When each has asked last, in the order in which they came. */
    private final Map<String, Long> line = new LinkedHashMap<>();

    TransferSlots(int count) {
        this.count = count;
    }

    /** True if {@code who} may begin, or go on. */
    synchronized boolean take(String who, long nowNs) {
        line.put(who, nowNs); // which leaves it where it is
        int place = 0;
        for (Iterator<Map.Entry<String, Long>> all = line.entrySet().iterator(); place < count && all.hasNext(); ) {
            Map.Entry<String, Long> next = all.next();
            if (next.getKey().equals(who)) {
                return true;
            }
            if (nowNs - next.getValue() > PATIENCE_NS) {
                all.remove();
            } else {
                place++;
            }
        }
        return false;
    }

    /** {@code who} is done, or has given up. */
    synchronized void give(String who) {
        line.remove(who);
    }
}
