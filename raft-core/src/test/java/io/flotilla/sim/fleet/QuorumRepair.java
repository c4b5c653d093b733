package io.flotilla.sim.fleet;

import static java.util.Objects.requireNonNull;

import io.flotilla.GroupInfo;
import io.flotilla.RepairPlan;
import io.flotilla.StoppedHost;
import io.flotilla.model.MemberSpec;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Repairs a group of a converged fleet from a replica that has missed writes. Hosts that are not members keep running.
 */
final class QuorumRepair {
    /** Longer than the timeout of any request. */
    private static final long SETTLE_MS = 8000;

    private final Cluster cluster;
    private final Calls calls;
    private final Clients clients;

    QuorumRepair(Cluster cluster, Calls calls, Clients clients) {
        this.cluster = cluster;
        this.calls = calls;
        this.clients = clients;
    }

    /** Blocks. Returns false, and does nothing, unless the group has a leader and several members. */
    boolean run(GroupModel group) {
        GroupInfo leader = cluster.leaderInfo(group);
        if (leader == null || leader.membership().members().size() == 1) {
            return false;
        }
        FleetHost survivor = cluster.host(
                cluster.pick(List.copyOf(leader.membership().voters().values())));
        missWrites(group, survivor);
        List<FleetHost> others = cluster.hosts.stream()
                .filter(host -> host != survivor && group.copies.on(host.id) != null)
                .toList();
        others.forEach(FleetHost::crash);
        others.forEach(host -> discard(group, host));
        try (StoppedHost stopped = cluster.stage.stopped(survivor.id)) {
            RepairPlan plan = stopped.plan(group.id);
            cluster.log(survivor + ": repair " + plan);
            Copies.Copy copy = requireNonNull(group.copies.on(survivor.id));
            group.onRepair(survivor, copy.lastIndex, copy.lastTerm);
            stopped.repair(plan);
        }
        cluster.reach(group.repairCount == 1 ? "group repaired" : "group repaired again");
        cluster.hosts.forEach(host -> host.open(0));
        if (!cluster.isManaged(group)) {
            cluster.after(2000, () -> addMembers(group, survivor));
        }
        return true;
    }

    /** The survivor crashes after all requests have ended, so only timer entries in its log can be uncommitted. */
    private void missWrites(GroupModel group, FleetHost survivor) {
        cluster.stage.runFor(SETTLE_MS);
        survivor.crash();
        long crashedMs = cluster.nowMs();
        long ms = 3L * cluster.settings.longestElectionMs();
        clients.load(group, 100, crashedMs + ms);
        cluster.stage.runFor(ms + SETTLE_MS);
        clients.onRepair(group, crashedMs);
    }

    private void discard(GroupModel group, FleetHost host) {
        requireNonNull(group.copies.on(host.id)).lost = true;
        try (StoppedHost stopped = cluster.stage.stopped(host.id)) {
            stopped.discard(group.id);
        }
        host.application.disk.remove(group.id);
    }

    private void addMembers(GroupModel group, FleetHost survivor) {
        Map<String, MemberSpec> target = new TreeMap<>(Map.of(survivor.id, MemberSpec.voter("")));
        cluster.sample(cluster.hosts, 2).forEach(host -> target.put(host.id, MemberSpec.voter("")));
        calls.operate(
                survivor,
                "reconfigure " + group + " to " + target.keySet(),
                5000,
                (node, timeout) -> node.reconfigure(group.id, target, timeout));
    }
}
