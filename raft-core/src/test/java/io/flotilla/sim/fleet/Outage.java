package io.flotilla.sim.fleet;

import io.flotilla.sim.check.Invariant;
import java.util.List;

/**
 * Some hosts of a converged fleet stay down. The groups that still have a quorum must elect leaders without a request.
 */
final class Outage {
    private Outage() {}

    /** Blocks. The hosts stay down until the next recovery phase. */
    static void run(Cluster cluster, Clients clients) {
        List<FleetHost> down = cluster.sample(cluster.hosts, cluster.hosts.size() > 3 ? 2 : 1);
        cluster.log("outage of " + down);
        cluster.reach("outage");
        // Its subscription asks for a leader, so it uses only one group.
        RunningClient running = new RunningClient(
                cluster, clients, cluster.pick(cluster.hosts), cluster.sample(cluster.liveGroups(), 1));
        cluster.stage.runFor(cluster.numbers.pick(0, 10_000)); // long enough to hibernate
        boolean restart = cluster.numbers.chance(60);
        for (FleetHost host : cluster.hosts) {
            if (restart || down.contains(host)) {
                host.crash();
            }
            if (!down.contains(host)) {
                host.open(0);
            }
        }
        // With the lowest pacing limit, the groups hold their elections one after another.
        long deadlineMs = cluster.nowMs() + 30_000 + 2L * cluster.groups.size() * cluster.settings.longestElectionMs();
        for (GroupModel group : cluster.liveGroups()) {
            while (group.copies.canElect(copy -> !down.contains(cluster.host(copy.hostId)))
                    && cluster.leaderInfo(group) == null) {
                cluster.require(
                        cluster.nowMs() < deadlineMs,
                        Invariant.FAULT_CONTAINED,
                        () -> group + " has a quorum without " + down + ", but elects no leader");
                cluster.stage.runFor(500);
            }
        }
        running.compareWithNewClient();
    }
}
