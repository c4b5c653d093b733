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
    /** The same for the transfers that have left the queue through {@link #takeAhead}. */
    private final Map<String, Long> running = new LinkedHashMap<>();

    TransferSlots(int count) {
        this.count = count;
    }

    /** Whether that transfer may start or continue. */
    synchronized boolean take(String transfer, long nowNs) {
        if (renewIfRunning(transfer, nowNs)) {
            return true;
        }
        queue.put(transfer, nowNs); // an existing entry keeps its position
        int place = running.size();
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

    /**
     * As {@link #take}, for a transfer that already has a slot on its other host. It passes the queue, because the
     * transfers there may be waiting for that slot.
     */
    synchronized boolean takeAhead(String transfer, long nowNs) {
        if (!renewIfRunning(transfer, nowNs) && running.size() >= count) {
            return false;
        }
        queue.remove(transfer);
        running.put(transfer, nowNs);
        return true;
    }

    private boolean renewIfRunning(String transfer, long nowNs) {
        running.values().removeIf(calledNs -> nowNs - calledNs > EVICTION_TIMEOUT_NS);
        return running.replace(transfer, nowNs) != null;
    }

    /** Frees the slot of a finished or abandoned transfer. */
    synchronized void release(String transfer) {
        running.remove(transfer);
        queue.remove(transfer);
    }

    synchronized int takenCount() {
        return Math.min(count, running.size() + queue.size());
    }
}
