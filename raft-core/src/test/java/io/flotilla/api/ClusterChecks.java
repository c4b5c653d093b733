package io.flotilla.api;

import static io.flotilla.api.Cluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.HostHealth;
import io.flotilla.api.GroupModel.ReplicaState;
import java.util.List;

/** The checks that run after every operation and at the end of a sequence. */
final class ClusterChecks {
    private ClusterChecks() {}

    /**
     * Waits for connections, elections and removals, then checks the invariants. Does not wait for replication, so the
     * next operation can meet replicas that are behind.
     */
    static void settle(Cluster cluster) {
        cluster.awaitUntil("reachable hosts are connected", () -> isConnected(cluster));
        for (GroupModel group : cluster.groups) {
            for (String host : Cluster.hosts(cluster::isReachable)) {
                if (group.state(host) == ReplicaState.RUNNING && !group.members.containsKey(host)) {
                    cluster.awaitUntil(
                            host + " closes its removed replica of group " + group.id,
                            () -> !cluster.machines(group, host).isOpen());
                    group.setState(host, ReplicaState.ABSENT);
                }
            }
            cluster.serving(group)
                    .forEach(host -> cluster.await(cluster.host(host).ready(group.id, TIMEOUT)));
        }
        cluster.awaitUntil(
                "every group agrees on a leader",
                () -> cluster.groups.stream().allMatch(group -> hasLeader(cluster, group)));
        checkInvariants(cluster);
    }

    private static boolean isConnected(Cluster cluster) {
        return Cluster.hosts(cluster::isReachable).stream()
                .flatMap(host -> cluster.host(host).info().connections().entrySet().stream())
                .allMatch(peer ->
                        !cluster.isReachable(peer.getKey()) || peer.getValue().connected());
    }

    private static boolean hasLeader(Cluster cluster, GroupModel group) {
        String leader = cluster.leader(group);
        return cluster.serves(group, leader)
                && group.isVoter(leader)
                && cluster.serving(group).stream()
                                .map(host -> cluster.host(host).leader(group.id))
                                .distinct()
                                .count()
                        == 1;
    }

    private static void checkInvariants(Cluster cluster) {
        cluster.stage
                .hosts()
                .forEach((name, host) ->
                        assertThat(host.health().live()).as("%s is live", name).isTrue());
        for (GroupModel group : cluster.groups) {
            for (String host : Cluster.HOSTS) {
                assertThat(cluster.machines(group, host).violations)
                        .as("group %d on %s", group.id, host)
                        .isEmpty();
            }
        }
    }

    /** Ends all faults. Every member must then serve the model, and every host must be healthy and close cleanly. */
    static void finish(Cluster cluster) {
        cluster.log("final check");
        Cluster.HOSTS.forEach(host -> HostOperations.restore(cluster, host));
        for (GroupModel group : cluster.groups) {
            Cluster.HOSTS.forEach(host -> ReplicaOperations.restore(cluster, group, host));
        }
        settle(cluster);
        for (GroupModel group : cluster.groups) {
            Cluster.HOSTS.forEach(host -> DataOperations.write(cluster, group, host, ListMachines.HEADER_BYTES));
            for (String host : group.members.keySet()) {
                assertThat(cluster.read(group, host))
                        .as("group %d on %s", group.id, host)
                        .isEqualTo(group.data);
                MembershipOperations.check(cluster, group, host);
                assertThat(GroupModel.roles(cluster.host(host).info(group.id).membership()))
                        .isEqualTo(group.members);
            }
        }
        HostHealth healthy = new HostHealth(true, true, List.of());
        cluster.awaitUntil(
                "every host is healthy",
                () -> cluster.stage.hosts().values().stream()
                        .allMatch(host -> host.health().equals(healthy)));
        Cluster.HOSTS.forEach(host -> HostOperations.shutDown(cluster, host, true));
        checkInvariants(cluster);
    }
}
