package io.flotilla.shards.client;

import io.flotilla.config.Limits;
import io.flotilla.shards.format.Ranges;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Limits the commands that the bulk loads of one caller have in flight, so that its other calls keep half of each
 * group's session window, and of the memory that a group can get. Thread safe.
 */
public final class LoadShare {
    public static final int MAX_CALLS_PER_GROUP = Limits.SESSION_WINDOW / 2;
    /** Half of a client's limit for one group. */
    private static final long MAX_BYTES = 32 << 20;
    /** Stands for the group of a key while the routes are unknown. */
    private static final long UNKNOWN = Ranges.NONE;

    private final Supplier<Ranges> likelyOwners;
    private final long maxBytes;

    // Guarded by this.
    private final Map<Long, Integer> callsByGroup = new HashMap<>();
    private final Set<Runnable> waiting = new LinkedHashSet<>();
    private int calls;
    private long bytes;

    /** @param callerBytes the caller's memory for requests, of which one group gets at most half */
    public LoadShare(Supplier<Ranges> likelyOwners, long callerBytes) {
        this.likelyOwners = likelyOwners;
        this.maxBytes = Math.min(MAX_BYTES, callerBytes / 4);
    }

    long groupOf(long hash) {
        return likelyOwners.get().at(hash);
    }

    /** Counts a command if it fits, as the only one always does. Otherwise the next release runs {@code onRelease}. */
    synchronized boolean tryAcquire(long group, long size, Runnable onRelease) {
        // A command with an unknown group may be in any.
        int inGroup =
                group == UNKNOWN ? calls : callsByGroup.getOrDefault(group, 0) + callsByGroup.getOrDefault(UNKNOWN, 0);
        if (inGroup >= MAX_CALLS_PER_GROUP || (calls > 0 && bytes + size > maxBytes)) {
            waiting.add(onRelease);
            return false;
        }
        callsByGroup.merge(group, 1, Integer::sum);
        calls++;
        bytes += size;
        return true;
    }

    void release(long group, long size) {
        List<Runnable> woken = List.of();
        synchronized (this) {
            callsByGroup.computeIfPresent(group, (any, count) -> count == 1 ? null : count - 1);
            calls--;
            bytes -= size;
            if (!waiting.isEmpty()) {
                woken = List.copyOf(waiting);
                waiting.clear();
            }
        }
        woken.forEach(Runnable::run);
    }
}
