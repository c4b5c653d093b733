package io.flotilla.api;

import static io.flotilla.api.ListMachines.QUERY;
import static io.flotilla.api.ModelledCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException.Unavailable;
import io.flotilla.NodeHost;
import io.flotilla.ReplicaRole;
import io.flotilla.api.GroupModel.ReplicaState;
import io.flotilla.config.GroupConfig;
import java.util.List;

/** Stopping, starting, quarantining and resuming single replicas. */
final class ReplicaOperations {
    static final List<Operation> ALL = List.of(
            new Operation("stop replica", 4, ReplicaOperations::stopOne),
            new Operation("restart replica", 8, ReplicaOperations::restart),
            new Operation("quarantine", 4, ReplicaOperations::quarantine),
            new Operation(
                    "restore replica",
                    16,
                    step -> restore(
                            step.cluster,
                            step.group,
                            step.pickHost(host -> step.cluster.isReachable(host) && isInactive(step.group, host)))),
            new Operation("cancel join", 2, ReplicaOperations::cancelJoin));

    private ReplicaOperations() {}

    private static void stopOne(Step step) {
        String host = expendable(step);
        InFlightWrites.around(step, () -> stop(step, host));
    }

    private static void restart(Step step) {
        String host = step.pick(step.cluster.active(step.group));
        InFlightWrites.around(step, () -> {
            stop(step, host);
            restore(step.cluster, step.group, host);
        });
    }

    static void stop(Step step, String host) {
        step.cluster.await(step.on(host, "stopReplica").groups().stopReplica(step.group.id));
        assertThat(step.cluster.machines(step.group, host).isOpen())
                .as("state machine is open after stop")
                .isFalse();
        step.group.setState(host, ReplicaState.STOPPED);
    }

    private static void quarantine(Step step) {
        String host = expendable(step);
        step.require(!step.group.isWitness(host));
        NodeHost node = step.on(host, "fail the next update");
        assertThat(step.cluster.read(step.group, host)).isEqualTo(step.group.data);
        step.cluster.machines(step.group, host).failUpdates = true;
        InFlightWrites writes = new InFlightWrites(step, 2);
        step.cluster.awaitUntil(
                host + " is quarantined", () -> node.info(step.group.id).replicaRole() == ReplicaRole.QUARANTINED);
        step.cluster.machines(step.group, host).failUpdates = false;
        step.group.setState(host, ReplicaState.QUARANTINED);
        writes.checkOutcomes();
        assertThat(node.health().ready()).isFalse();
        step.cluster.assertRefused(Unavailable.class, () -> node.read(step.group.id, QUERY, TIMEOUT));
    }

    /** Starts the replica if it is stopped or quarantined. */
    static void restore(ModelledCluster cluster, GroupModel group, String host) {
        if (!isInactive(group, host)) {
            return;
        }
        cluster.log("group " + group.id + " on " + host + ": start the " + group.state(host) + " replica");
        if (group.state(host) == ReplicaState.QUARANTINED) {
            cluster.await(cluster.host(host).groups().resume(group.id));
        }
        cluster.host(host).startReplica(group.id, cluster.machines(group, host).factory());
        group.setState(host, ReplicaState.RUNNING);
    }

    private static void cancelJoin(Step step) {
        String host = step.pickHost(step::isVacant);
        NodeHost node = step.on(host, "startReplica(joining)");
        step.cluster.start(step.group, host, GroupConfig.joining(step.group.id));
        step.cluster.stage.runFor(step.pick(List.of(0, 500)));
        assertThat(node.health().ready()).as("ready with a pending join").isFalse();
        stop(step, host);
        step.group.setState(host, ReplicaState.ABSENT);
    }

    private static boolean isInactive(GroupModel group, String host) {
        return group.state(host) == ReplicaState.STOPPED || group.state(host) == ReplicaState.QUARANTINED;
    }

    static String expendable(Step step) {
        return step.pickHost(
                host -> step.cluster.isActive(step.group, host) && step.cluster.hasQuorumWithout(step.group, host));
    }
}
