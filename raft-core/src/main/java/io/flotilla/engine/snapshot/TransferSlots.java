package io.flotilla.engine.snapshot;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Limits a host's concurrent snapshot transfers, in FIFO order. Waiting and active transfers must keep calling
 * {@code take}; one that has not for 15 s can be evicted. Thread safe.
 */
final class TransferSlots {
    /** A transfer that has not called {@link #take} for this long can be evicted. Exceeds the timeout for one chunk. */
    private static final long EVICTION_TIMEOUT_NS = 15_000_000_000L;

    private final int count;
    /** The time of each transfer's last call, in order of arrival. */
    private final Map<String, Long> queue = new LinkedHashMap<>();

    TransferSlots(int count) {
        this.count = count;
    }

    /** Whether that transfer may start or continue. */
    synchronized boolean take(String transfer, long nowNs) {
        queue.put(transfer, nowNs); // an existing entry keeps its position
        int place = 0;
        for (Iterator<Map.Entry<String, Long>> all = queue.entrySet().iterator(); place < count && all.hasNext(); ) {
            Map.Entry<String, Long> next = all.next();
            if (next.getKey().equals(transfer)) {
                return true;
            }
            if (nowNs - next.getValue() > EVICTION_TIMEOUT_NS) {
                all.remove();
            } else {
                place++;
            }
        }
        return false;
    }

    /** Frees the slot of a finished or abandoned transfer. */
    synchronized void release(String transfer) {
        queue.remove(transfer);
    }

    synchronized int takenCount() {
        return Math.min(count, queue.size());
    }
}
