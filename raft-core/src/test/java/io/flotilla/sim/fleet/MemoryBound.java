package io.flotilla.sim.fleet;

import io.flotilla.model.EntryBlock;
import io.flotilla.model.internal.Message;
import io.flotilla.sim.check.Invariant;
import java.util.List;
import java.util.Map;

/**
 * Checks one host's log entries in memory against the bound in the manual, in runs that lower the limit.
 *
 * <p>Each step worker may hold its limit and a quarter more for small appends. One append and one read may cross the
 * limit, and one more of each may pass above it. The entries of a former leader's proposals come on top, with the
 * headers of their parts.
 */
final class MemoryBound {
    /** The gauge is refreshed every second, so after this time it includes a read. */
    private static final long GAUGE_AGE_MS = 2_000;

    private final Cluster cluster;
    private final FleetHost host;
    private long largestAppendBytes;
    private long largestReadBytes;
    private long lastReadMs;
    private long mostProposalBytes;

    MemoryBound(Cluster cluster, FleetHost host) {
        this.cluster = cluster;
        this.host = host;
    }

    /** Any host has sent a message. */
    void onSent(Message message) {
        if (message instanceof Message.Replicate append) {
            largestAppendBytes = Math.max(largestAppendBytes, bytesOf(append.blocks()));
        }
    }

    void onRead(List<EntryBlock> blocks) {
        largestReadBytes = Math.max(largestReadBytes, bytesOf(blocks));
        lastReadMs = cluster.nowMs();
    }

    /** The process has ended. */
    void reset() {
        largestReadBytes = 0;
        mostProposalBytes = 0;
    }

    void check() {
        if (!cluster.settings.lowersLogMemory() || !host.isUp()) {
            return;
        }
        Map<String, Long> gauges = host.runningNode().info().underWay();
        mostProposalBytes = Math.max(mostProposalBytes, gauges.getOrDefault("memory_lent_bytes", 0L));
        long held = gauges.getOrDefault("log_memory_bytes", 0L);
        long limit = cluster.settings.limits().maxLogBytes();
        int workers = cluster.settings.engine().stepWorkers();
        long proposals = mostProposalBytes + cluster.settings.partHeaderBytes(mostProposalBytes);
        long bound = workers * (limit + limit / 4 + 2 * (largestAppendBytes + largestReadBytes)) + proposals;
        cluster.require(
                held <= bound,
                Invariant.BOUNDED,
                () -> host + " holds " + held + " bytes of log entries, but at most " + bound + " are allowed: "
                        + gauges);
        if (held > workers * limit) {
            cluster.reach("log memory full");
        } else if (held <= limit && cluster.nowMs() > Math.max(lastReadMs, host.pausedUntilMs) + GAUGE_AGE_MS) {
            largestReadBytes = 0; // a replay reads much at once, which must not excuse the rest of the run
        }
    }

    private static long bytesOf(List<EntryBlock> blocks) {
        return blocks.stream().mapToLong(EntryBlock::length).sum();
    }
}
