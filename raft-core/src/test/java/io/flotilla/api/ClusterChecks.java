package io.flotilla.api;

import static io.flotilla.api.ModelledCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.HostHealth;
import io.flotilla.ProblemKind;
import io.flotilla.api.GroupModel.ReplicaState;
import io.flotilla.model.MemberRole;

/** The checks that run after every operation and at the end of a sequence. */
final class ClusterChecks {
    private ClusterChecks() {}

    /**
     * Waits for connections, elections and removals, then checks the invariants. Waits for replication only in groups
     * with a witness, so the next operation can meet replicas that are behind.
     */
    static void settle(ModelledCluster cluster) {
        cluster.awaitUntil("reachable hosts are connected", () -> isConnected(cluster));
        for (GroupModel group : cluster.allGroups) {
            awaitDeletions(cluster, group);
            cluster.active(group)
                    .forEach(host -> cluster.await(cluster.host(host).ready(group.id, TIMEOUT)));
        }
        cluster.awaitUntil(
                "every group agrees on a leader",
                () -> cluster.groups.stream().allMatch(group -> hasLeader(cluster, group)));
        cluster.groups.forEach(group -> awaitSecondCopy(cluster, group));
        checkInvariants(cluster);
    }

    private static void awaitDeletions(ModelledCluster cluster, GroupModel group) {
        if (group.members.isEmpty() && group.tombstones.stream().noneMatch(cluster::isReachable)) {
            return; // no reachable host knows that the group was destroyed
        }
        for (String host : ModelledCluster.hosts(cluster::isReachable)) {
            boolean started =
                    group.state(host) == ReplicaState.RUNNING || group.state(host) == ReplicaState.QUARANTINED;
            if (started && !group.members.containsKey(host)) {
                cluster.awaitUntil(
                        host + " deletes its replica of group " + group.id, () -> isDeleted(cluster, group, host));
                group.setState(host, ReplicaState.ABSENT);
            }
        }
    }

    static boolean isDeleted(ModelledCluster cluster, GroupModel group, String host) {
        ListMachines machines = cluster.machines(group, host);
        return !machines.isOpen()
                && !cluster.isRecorded(group, host)
                && !(cluster.setup.resolver() && machines.hasStoredState());
    }

    /** A group with a witness survives the loss of its leader only after another voter has caught up. */
    private static void awaitSecondCopy(ModelledCluster cluster, GroupModel group) {
        if (group.members.containsValue(MemberRole.WITNESS)) {
            cluster.servingVoters(group).forEach(host -> cluster.read(group, host));
            cluster.stage.runFor(3 * ModelledCluster.LAG_MS); // the leader receives the acknowledgements
        }
    }

    private static boolean isConnected(ModelledCluster cluster) {
        return ModelledCluster.hosts(cluster::isReachable).stream()
                .flatMap(host -> cluster.host(host).info().connections().entrySet().stream())
                .allMatch(peer ->
                        !cluster.isReachable(peer.getKey()) || peer.getValue().connected());
    }

    private static boolean hasLeader(ModelledCluster cluster, GroupModel group) {
        String leader = cluster.leader(group);
        return cluster.serves(group, leader)
                && group.isVoter(leader)
                && cluster.active(group).stream()
                                .map(host -> cluster.host(host).leader(group.id))
                                .distinct()
                                .count()
                        == 1;
    }

    private static void checkInvariants(ModelledCluster cluster) {
        cluster.stage
                .hosts()
                .forEach((name, host) ->
                        assertThat(host.health().live()).as("%s is live", name).isTrue());
        for (GroupModel group : cluster.allGroups) {
            for (String host : ModelledCluster.HOSTS) {
                assertThat(cluster.machines(group, host).violations)
                        .as("group %d on %s", group.id, host)
                        .isEmpty();
            }
        }
    }

    private static boolean isHealthy(ModelledCluster cluster, String host) {
        HostHealth health = cluster.host(host).health();
        long singleCopies = cluster.groups.stream()
                .filter(group -> group.hasSingleCopy() && group.isVoter(host))
                .count();
        return health.live()
                && health.ready()
                && health.problems().size() == singleCopies
                && health.problemValues().stream().allMatch(problem -> problem.kind() == ProblemKind.SINGLE_COPY);
    }

    /** Ends all faults. Every member must then serve the model, and every host must be healthy and close cleanly. */
    static void finish(ModelledCluster cluster) {
        cluster.log("final check");
        ModelledCluster.HOSTS.forEach(host -> HostOperations.restore(cluster, host));
        for (GroupModel group : cluster.allGroups) {
            ModelledCluster.HOSTS.forEach(host -> ReplicaOperations.restore(cluster, group, host));
        }
        settle(cluster);
        for (GroupModel group : cluster.groups) {
            ModelledCluster.HOSTS.forEach(
                    host -> DataOperations.write(cluster, group, host, ListMachines.HEADER_BYTES));
            group.sessions.forEach(session -> session.repeatAll(cluster.leader(group)));
            for (String host : cluster.serving(group)) {
                assertThat(cluster.read(group, host))
                        .as("group %d on %s", group.id, host)
                        .isEqualTo(group.data);
                MembershipOperations.check(cluster, group, host);
                assertThat(GroupModel.roles(cluster.host(host).info(group.id).membership()))
                        .isEqualTo(group.members);
            }
        }
        ModelledCluster.HOSTS.forEach(host -> GroupOperations.checkRecorded(cluster, host));

        cluster.awaitUntil(
                "every host is healthy",
                () -> ModelledCluster.HOSTS.stream().allMatch(host -> isHealthy(cluster, host)));
        ModelledCluster.HOSTS.forEach(host -> HostOperations.shutDown(cluster, host, true));
        checkInvariants(cluster);
    }
}
