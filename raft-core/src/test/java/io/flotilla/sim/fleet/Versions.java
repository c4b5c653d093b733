package io.flotilla.sim.fleet;

import io.flotilla.sim.check.Invariant;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * Checks the application versions of one group's commands against the calls of {@code requireVersion} and the hosts'
 * builds.
 */
final class Versions {
    static final int NEWEST = 3;

    private final Cluster cluster;
    private final long groupId;
    /** By the number of commands in a state: the version of the last one. */
    private final NavigableMap<Long, Integer> byCount = new TreeMap<>();
    /** By version: when a call that required it first completed. */
    private final Map<Integer, Long> requiredAtMs = new TreeMap<>();

    Versions(Cluster cluster, long groupId) {
        this.cluster = cluster;
        this.groupId = groupId;
    }

    void onRequired(int version) {
        requiredAtMs.putIfAbsent(version, cluster.nowMs());
    }

    /** Called when a state machine of that build has applied a command, and reached {@code state}. */
    void onApplied(int build, long commandId, int version, ChainState state) {
        int agreed = byCount.computeIfAbsent(state.count(), count -> version);
        int previous = byCount.getOrDefault(state.count() - 1, 0);
        require(
                version == agreed && version >= previous,
                () -> "command " + commandId + " has version " + version + ", but " + agreed
                        + " on another replica and " + previous + " before it");
        long proposedMs = cluster.proposedMs.getOrDefault(commandId, Long.MIN_VALUE);
        requiredAtMs.forEach((required, atMs) -> require(
                version >= required || proposedMs <= atMs,
                () -> "command " + commandId + " has version " + version + ", but was proposed after " + required
                        + " was required"));
        requireKnown(build, state);
        if (version > 0) {
            cluster.reach("command with a version");
        }
    }

    /** Called when a state machine of that build gets a state: by a command, from its disk, or from a snapshot. */
    void requireKnown(int build, ChainState state) {
        int version = byCount.getOrDefault(state.count(), 0);
        require(version <= build, () -> "build " + build + " gets " + state + " of version " + version);
    }

    /** A repair may lose commands, and the entries that raised the version. */
    void onRepair(long remainingCount) {
        byCount.tailMap(remainingCount, false).clear();
        requiredAtMs.clear();
    }

    private void require(boolean holds, Supplier<String> problem) {
        cluster.require(holds, Invariant.APPLICATION_VERSIONS, () -> "in group " + groupId + ", " + problem.get());
    }
}
