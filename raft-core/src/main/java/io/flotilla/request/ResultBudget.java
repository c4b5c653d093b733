package io.flotilla.request;

import java.util.Map;
import java.util.TreeMap;

/**
 * Limits the large results that a host sends, or those that it receives. One result for each peer is always admitted,
 * so that a slow peer cannot cost the others their results. Thread safe.
 */
public final class ResultBudget {
    private final long limitBytes;
    private final Map<String, Long> bytesByHost = new TreeMap<>();
    private long reservedBytes;

    public ResultBudget(long limitBytes) {
        this.limitBytes = limitBytes;
    }

    public synchronized boolean tryReserve(String hostId, long bytes) {
        if (bytesByHost.containsKey(hostId) && reservedBytes + bytes > limitBytes) {
            return false;
        }
        bytesByHost.merge(hostId, bytes, Long::sum);
        reservedBytes += bytes;
        return true;
    }

    public synchronized void release(String hostId, long bytes) {
        bytesByHost.merge(hostId, -bytes, Long::sum);
        bytesByHost.remove(hostId, 0L);
        reservedBytes -= bytes;
    }
}
