package io.flotilla.example.chaos;

import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * The manual's rule for {@code /readyz}, applied to the writes to one group. A node must not stay ready while its
 * writes fail, if the group serves through other nodes or if the node has a voter of the group. So only a node that
 * forwards to a group without a quorum may stay ready. Times are those of {@link System#nanoTime}. Thread safe.
 */
final class ReadinessRule {
    /** How long a node may stay ready while its writes fail. A probe needs a few seconds to notice a fault. */
    static final long TOLERATED_SECONDS = 9;

    private static final long TOLERATED_NS = TimeUnit.SECONDS.toNanos(TOLERATED_SECONDS);

    /** A group that takes no write through any node for this long has an outage. */
    private static final long OUTAGE_NS = TimeUnit.SECONDS.toNanos(3);

    /** For each node, the start of the current period in which it was ready but all its writes failed. */
    private final Map<String, Long> failingSinceNs = new TreeMap<>();

    /** Like {@link #failingSinceNs}, but only for the time in which the node also hosted a voter of the group. */
    private final Map<String, Long> votingSinceNs = new TreeMap<>();

    private long servingSinceNs;
    private long servedNs;

    ReadinessRule(long nowNs) {
        servingSinceNs = nowNs;
        servedNs = nowNs;
    }

    /** Records a write that succeeded through the node. */
    synchronized void onServed(String node, long nowNs) {
        if (nowNs - servedNs > OUTAGE_NS) {
            servingSinceNs = nowNs;
        }
        servedNs = Math.max(servedNs, nowNs);
        onUnready(node);
    }

    /** Records that the node does not claim to be ready. */
    synchronized void onUnready(String node) {
        failingSinceNs.remove(node);
        votingSinceNs.remove(node);
    }

    /**
     * Records that a write through the node failed, and that the node still reported ready.
     *
     * @param votes whether the node has a voter of the group
     * @return why the node must not be ready; empty if it may be
     */
    synchronized String onFailedWhileReady(String node, boolean votes, long sentNs, long failedNs) {
        long sinceNs = failingSinceNs.computeIfAbsent(node, each -> sentNs);
        if (servedNs - Math.max(sinceNs, servingSinceNs) > TOLERATED_NS
                && failedNs - Math.max(sinceNs, servingSinceNs) > TOLERATED_NS) {
            return "the group served through other nodes";
        }
        if (!votes) {
            votingSinceNs.remove(node);
            return "";
        }
        return failedNs - votingSinceNs.computeIfAbsent(node, each -> sentNs) > TOLERATED_NS
                ? "it has a voter of the group"
                : "";
    }
}
