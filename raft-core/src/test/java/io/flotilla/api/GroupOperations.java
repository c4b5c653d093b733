package io.flotilla.api;

import static io.flotilla.api.ListMachines.QUERY;
import static io.flotilla.api.ModelledCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException.BadSnapshot;
import io.flotilla.FlotillaException.GroupDestroyed;
import io.flotilla.FlotillaException.InvalidRequest;
import io.flotilla.Groups;
import io.flotilla.NodeHost;
import io.flotilla.RecordedReplica;
import io.flotilla.api.GroupModel.ReplicaState;
import io.flotilla.config.GroupConfig;
import io.flotilla.model.GroupFeatures;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StateMachineKind;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** Creating, importing, listing, deleting and destroying groups and replicas on running hosts. */
final class GroupOperations {
    static final List<Operation> ALL = List.of(
            new Operation("destroy", 3, GroupOperations::destroy),
            new Operation("call a destroyed group", 4, GroupOperations::callDestroyed),
            new Operation("import", 2, GroupOperations::importCopy),
            new Operation("invalid import", 1, GroupOperations::invalidImport),
            new Operation("delete replica", 4, GroupOperations::deleteReplica),
            new Operation("recorded", 2, step -> checkRecorded(step.cluster, step.proposer())),
            new Operation("start all", 3, GroupOperations::startAll));

    private static final int MAX_GROUPS = 3;

    private GroupOperations() {}

    private static GroupModel addGroup(Step step) {
        List<String> hosts = new ArrayList<>(ModelledCluster.hosts(step.cluster::isReachable));
        while (hosts.size() > step.cluster.setup.voters()) {
            hosts.remove(step.pick(hosts));
        }
        GroupModel group = step.cluster.addGroup(step.group.kind, hosts);
        step.cluster.log("create " + group);
        return group;
    }

    /** Destroys a group, and bootstraps another if it was the last. */
    private static void destroy(Step step) {
        ModelledCluster cluster = step.cluster;
        GroupModel group = step.group;
        cluster.await(step.on(step.proposer(), "destroy").groups().destroy(group.id, TIMEOUT));
        group.tombstones.addAll(cluster.active(group));
        group.members.clear();
        cluster.groups.remove(group);
        for (String host : ModelledCluster.hosts(
                each -> cluster.isReachable(each) && group.state(each) == ReplicaState.QUARANTINED)) {
            // A quarantined replica is deleted now if it has run since its host started, and otherwise when it resumes.
            cluster.stage.runFor(3 * ModelledCluster.LAG_MS);
            if (ClusterChecks.isDeleted(cluster, group, host)) {
                group.setState(host, ReplicaState.ABSENT);
            }
        }
        if (cluster.groups.isEmpty()) {
            GroupModel next = addGroup(step);
            cluster.initialConfigs(next).forEach((host, config) -> cluster.start(next, host, config));
        }
        if (cluster.setup.observed()) {
            group.tombstones.forEach(host -> cluster.awaitUntil(
                    host + " reports the destruction",
                    () -> cluster.observer(host).destroyed.contains(group.id)));
        }
    }

    private static void callDestroyed(Step step) {
        ModelledCluster cluster = step.cluster;
        GroupModel group = step.pick(cluster.allGroups.stream()
                .filter(each -> each.tombstones.stream().anyMatch(cluster::isReachable))
                .toList());
        String caller = step.pickHost(host -> cluster.routes(group, host));
        cluster.log("destroyed group " + group.id + " on " + caller + ": routed calls");
        NodeHost host = cluster.host(caller);
        InvalidOperations.routedCalls(host, group.id)
                .forEach(call -> cluster.assertRefused(GroupDestroyed.class, call));
        cluster.await(host.groups().destroy(group.id, TIMEOUT)); // idempotent
        if (group.tombstones.contains(caller)) {
            cluster.assertRefused(GroupDestroyed.class, () -> host.staleRead(group.id, QUERY));
            GroupConfig again =
                    step.flip() ? GroupConfig.joining(group.id) : GroupConfig.founding(group.id, 1, Map.of(1L, caller));
            assertThatThrownBy(() -> cluster.start(group, caller, again)).isInstanceOf(GroupDestroyed.class);
        }
    }

    /** The copy has the data, but neither the sessions nor the lease. */
    private static void importCopy(Step step) {
        ModelledCluster cluster = step.cluster;
        step.require(cluster.groups.size() < MAX_GROUPS);
        GroupModel copy = SnapshotOperations.withExport(step, step.member(), true, file -> {
            GroupModel group = addGroup(step);
            cluster.initialConfigs(group).forEach((host, config) -> {
                cluster.host(host)
                        .groups()
                        .importSnapshot(
                                config, file, cluster.machines(group, host).factory());
                group.setState(host, ReplicaState.RUNNING);
            });
            return group;
        });
        copy.data.addAll(step.group.data);
        ClusterChecks.settle(cluster);
        String host = step.pick(cluster.serving(copy));
        assertThat(cluster.read(copy, host)).isEqualTo(copy.data);
        assertThat(MembershipOperations.check(cluster, copy, host).membership().features())
                .isEqualTo(GroupFeatures.NONE);
    }

    private static void invalidImport(Step step) {
        String host = step.member();
        Groups groups = step.on(host, "invalid imports").groups();
        StateMachineFactory factory = new ListMachines(step.group.kind).factory();
        GroupConfig used = GroupConfig.founding(step.group.id, 1, Map.of(1L, host));
        GroupConfig unused = GroupConfig.founding(InvalidOperations.UNKNOWN_GROUP, 1, Map.of(1L, host));
        Path deleted = SnapshotOperations.withExport(step, host, true, file -> {
            assertThatThrownBy(() -> groups.importSnapshot(used, file, factory)).isInstanceOf(InvalidRequest.class);
            assertThatThrownBy(() -> groups.importSnapshot(GroupConfig.joining(unused.groupId()), file, factory))
                    .isInstanceOf(InvalidRequest.class);
            assertThatThrownBy(() -> groups.importSnapshot(unused, file, wrongFactory(step.group)))
                    .isInstanceOf(BadSnapshot.class);
            return file;
        });
        assertThatThrownBy(() -> groups.importSnapshot(unused, deleted, factory))
                .isInstanceOf(BadSnapshot.class);
        checkRecorded(step.cluster, host);
    }

    private static StateMachineFactory wrongFactory(GroupModel group) {
        return new ListMachines(
                        group.kind == StateMachineKind.ON_DISK ? StateMachineKind.IN_MEMORY : StateMachineKind.ON_DISK)
                .factory();
    }

    private static void deleteReplica(Step step) {
        ModelledCluster cluster = step.cluster;
        GroupModel group = step.group;
        String host = ReplicaOperations.expendable(step);
        MembershipOperations.requireQuorum(step, group.membersWithout(host));
        InFlightWrites.around(step, () -> ReplicaOperations.stop(step, host));
        cluster.await(step.on(host, "deleteReplica").groups().deleteReplica(group.id));
        assertThat(ClusterChecks.isDeleted(cluster, group, host))
                .as("replica is deleted")
                .isTrue();
        group.setState(host, ReplicaState.ABSENT);
        group.accepting.add(host); // the tombstone must refuse an invitation for the old replica id
        if (step.flip()) {
            HostOperations.restart(step, List.of(host));
        }
        ClusterChecks.settle(cluster);
        cluster.stage.runFor(5 * ModelledCluster.LAG_MS);
        checkRecorded(cluster, host);
        group.accepting.clear();
        cluster.await(step.on(step.anyHost(), "removeMember " + host).groups().removeMember(group.id, host, TIMEOUT));
        group.members.remove(host);
    }

    static void checkRecorded(ModelledCluster cluster, String host) {
        List<RecordedReplica> recorded = cluster.host(host).groups().recorded();
        assertThat(recorded)
                .as("replicas on %s", host)
                .extracting(RecordedReplica::groupId)
                .isEqualTo(cluster.allGroups.stream()
                        .filter(group -> group.state(host) != ReplicaState.ABSENT)
                        .map(group -> group.id)
                        .toList());
        for (RecordedReplica replica : recorded) {
            GroupModel group = cluster.group(replica.groupId());
            assertThat(replica.started())
                    .as("%s is started", replica)
                    .isEqualTo(group.state(host) != ReplicaState.STOPPED);
            if (group.members.containsKey(host)) {
                assertThat(replica.kind()).isEqualTo(group.isWitness(host) ? null : group.kind);
            }
        }
    }

    /** A wrong factory fails only its own group, which the next call starts. */
    private static void startAll(Step step) {
        ModelledCluster cluster = step.cluster;
        String host = step.member();
        ReplicaOperations.stop(step, host);
        Groups groups = step.on(host, "startAll").groups();
        assertThat(groups.startAll(id -> null)).isEmpty();
        checkRecorded(cluster, host);
        Set<Long> quarantined = cluster.quarantinedOn(host);
        Set<Long> failing = new TreeSet<>(quarantined);
        failing.add(step.group.id);
        assertThat(groups.startAll(id -> id == step.group.id
                        ? wrongFactory(step.group)
                        : cluster.machines(cluster.group(id), host).factory()))
                .containsOnlyKeys(failing);
        assertThat(groups.startAll(id -> cluster.machines(step.group, host).factory())
                        .keySet())
                .isEqualTo(quarantined);
        cluster.allGroups.stream()
                .filter(group -> group.state(host) == ReplicaState.STOPPED)
                .forEach(group -> group.setState(host, ReplicaState.RUNNING));
        checkRecorded(cluster, host);
    }
}
