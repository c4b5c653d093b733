package io.flotilla.sim.fleet;

import io.flotilla.GroupInfo;
import io.flotilla.model.MemberSpec;
import io.flotilla.sim.check.Invariant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A voter's disk stalls while the membership change of an idle group waits for a host that is down. The new voters need
 * that disk for a majority, so the group must keep its old voters when the host returns.
 */
final class StalledChange {
    private static final long HOUR_MS = 3_600_000;
    private static final long SERVE_MS = 30_000;

    private final Cluster cluster;
    private final Calls calls;
    private final Clients clients;
    private boolean served;

    StalledChange(Cluster cluster, Calls calls, Clients clients) {
        this.cluster = cluster;
        this.calls = calls;
        this.clients = clients;
    }

    /**
     * Blocks. The stall lasts until the next recovery phase. Returns false, and does nothing, if no group is suitable.
     */
    boolean run() {
        for (GroupModel group : cluster.liveGroups()) {
            GroupInfo leader = cluster.leaderInfo(group);
            if (leader == null || cluster.isManaged(group)) {
                continue;
            }
            String victim =
                    cluster.pick(List.copyOf(leader.membership().voters().values()));
            List<FleetHost> spare = cluster.hosts.stream()
                    .filter(host -> !leader.membership().hasHost(host.id))
                    .toList();
            if (!spare.isEmpty() && group.copies.canLose(victim)) {
                run(group, cluster.host(victim), cluster.pick(spare));
                return true;
            }
        }
        return false;
    }

    private void run(GroupModel group, FleetHost victim, FleetHost added) {
        cluster.reach("stall during a pending change");
        added.crash();
        Map<String, MemberSpec> target =
                new TreeMap<>(Map.of(victim.id, MemberSpec.voter(""), added.id, MemberSpec.voter("")));
        calls.operate(
                victim,
                "reconfigure " + group + " to " + target.keySet(),
                2000,
                (node, timeout) -> node.reconfigure(group.id, target, timeout));
        cluster.stage.runFor(3000);
        victim.stallDisk(HOUR_MS);
        cluster.stage.runFor(cluster.numbers.pick(2, 20) * cluster.settings.longestElectionMs());
        added.open(0);
        cluster.stage.runFor(15_000);

        long deadlineMs = cluster.nowMs() + SERVE_MS;
        while (!served) {
            cluster.require(
                    cluster.nowMs() < deadlineMs,
                    Invariant.FAULT_CONTAINED,
                    () -> group + " has stopped: its change to " + target.keySet() + " needs the stalled disk of "
                            + victim);
            clients.write(group, added, 1000 + cluster.settings.partsMs(), failure -> served |= failure == null);
            cluster.stage.runFor(1000);
        }
    }
}
