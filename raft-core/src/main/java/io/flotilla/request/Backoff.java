package io.flotilla.request;

import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Tracks, for each host, a pause after a failed operation. The pause doubles if the host fails again soon after the
 * pause ends.
 */
public final class Backoff {
    private record Pause(long untilNs, long lengthNs, String reason) {}

    private final long firstNs;
    private final long longestNs;
    private final Map<String, Pause> pauses = new TreeMap<>();

    public Backoff(Duration first, Duration longest) {
        this.firstNs = first.toNanos();
        this.longestNs = longest.toNanos();
    }

    public void onFailure(String hostId, String reason, long nowNs) {
        pauses.values().removeIf(pause -> nowNs - pause.untilNs > longestNs);
        if (!isPaused(hostId, nowNs)) {
            Pause last = pauses.get(hostId);
            long lengthNs = last == null ? firstNs : Math.min(2 * last.lengthNs, longestNs);
            pauses.put(hostId, new Pause(nowNs + lengthNs, lengthNs, reason));
        }
    }

    public boolean isPaused(String hostId, long nowNs) {
        return reason(hostId, nowNs) != null;
    }

    /** Why the host is paused; null if it is not. */
    public @Nullable String reason(String hostId, long nowNs) {
        Pause pause = pauses.get(hostId);
        return pause != null && nowNs - pause.untilNs < 0 ? pause.reason : null;
    }

    public void clear() {
        pauses.clear();
    }
}
