package io.flotilla.example.kv.api;

import java.util.List;
import java.util.Map;

/**
 * What a node reports about itself.
 *
 * @param version its release
 * @param address the Raft address that it advertises; empty if it has none
 * @param configVersion the version of its cached configuration; 0 for none
 * @param thrift its Thrift address; empty if it has none
 * @param notReady why it is not ready; empty if it is
 * @param diskBytes the size of its state, log store and snapshots
 * @param reclaimableBytes about how much of that {@code compact} would free
 * @param counters totals since its start: writes, reads, and per latency stage STAGE_count and STAGE_seconds
 */
public record NodeReport(
        String version,
        String address,
        String zone,
        long configVersion,
        String thrift,
        String notReady,
        boolean draining,
        List<ClusterStatus.Problem> warnings,
        long diskBytes,
        long reclaimableBytes,
        Map<String, Double> counters) {}
