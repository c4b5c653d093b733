package io.flotilla.api;

import static io.flotilla.api.ListMachines.HEADER_BYTES;
import static io.flotilla.api.ModelledCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.flotilla.FlotillaException.Stopped;
import io.flotilla.GroupInfo;
import io.flotilla.NodeHost;
import io.flotilla.Routing;
import io.flotilla.api.GroupModel.ReplicaState;
import io.flotilla.api.ModelledCluster.HostState;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StateMachineKind;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Host restarts, network faults, idle periods and host-wide calls. */
final class HostOperations {
    static final List<Operation> ALL = List.of(
            new Operation("idle", 8, HostOperations::idle),
            new Operation(
                    "lag",
                    8,
                    step -> step.cluster.setState(step.pickHost(step.cluster::isReachable), HostState.LAGGING)),
            new Operation("isolate", 5, HostOperations::isolate),
            new Operation("shut down", 5, HostOperations::shutDownOne),
            new Operation(
                    "restore host",
                    16,
                    step -> restore(step.cluster, step.pickHost(host -> step.cluster.state(host) != HostState.UP))),
            new Operation("restart", 8, step -> restart(step, List.of(step.pickHost(step.cluster::isReachable)))),
            new Operation("restart all", 12, step -> restart(step, ModelledCluster.hosts(step.cluster::isReachable))),
            new Operation("inspect", 3, HostOperations::inspect));

    private HostOperations() {}

    /** Whether every group keeps a quorum without the host. */
    static boolean isExpendable(ModelledCluster cluster, String host) {
        return cluster.isReachable(host)
                && cluster.groups.stream().allMatch(group -> cluster.hasQuorumWithout(group, host));
    }

    private static void idle(Step step) {
        int ms = step.pick(List.of(50, 1_000, 5_000, 20_000));
        step.cluster.log("idle for " + ms + " ms");
        step.cluster.stage.runFor(ms);
    }

    private static void isolate(Step step) {
        String victim = step.pickHost(host -> isExpendable(step.cluster, host));
        InFlightWrites.around(step, () -> step.cluster.setState(victim, HostState.ISOLATED));
    }

    private static void shutDownOne(Step step) {
        String victim = step.pickHost(host -> isExpendable(step.cluster, host));
        InFlightWrites.around(step, () -> shutDown(step.cluster, victim, step.flip()));
    }

    static void restart(Step step, List<String> hosts) {
        InFlightWrites.around(step, () -> {
            boolean clean = step.flip();
            hosts.forEach(host -> shutDown(step.cluster, host, clean));
            hosts.forEach(host -> restore(step.cluster, host));
        });
    }

    static void shutDown(ModelledCluster cluster, String host, boolean clean) {
        cluster.log((clean ? "close " : "crash ") + host);
        if (clean) {
            close(cluster, host);
        }
        cluster.stage.crash(host);
        // Reset the peers' connections. On a half-open one, a later call could rightly fail with an unknown outcome.
        ModelledCluster.hosts(peer -> !peer.equals(host)).forEach(peer -> cluster.stage.setCut(peer, host, true));
        cluster.allGroups.forEach(group -> cluster.machines(group, host).crash());
        cluster.setState(host, HostState.DOWN);
    }

    private static void close(ModelledCluster cluster, String host) {
        NodeHost node = cluster.host(host);
        node.close();
        node.close(); // idempotent
        assertThatCode(node::awaitClosed).doesNotThrowAnyException();
        assertThat(node.health().live()).isFalse();
        for (GroupModel group : cluster.groups) {
            assertThat(cluster.machines(group, host).isOpen())
                    .as("state machine is open after close")
                    .isFalse();
            cluster.assertRefused(
                    Stopped.class, () -> node.propose(group.id, new byte[HEADER_BYTES], TIMEOUT, Routing.FORWARD));
        }
    }

    /** Ends the host's fault. A host that was down starts the replicas it had, including those removed meanwhile. */
    static void restore(ModelledCluster cluster, String host) {
        if (cluster.state(host) == HostState.UP) {
            return;
        }
        boolean wasDown = cluster.state(host) == HostState.DOWN;
        cluster.setState(host, HostState.UP);
        if (wasDown) {
            NodeHost node = cluster.stage.start(host);
            Map<Long, StateMachineFactory> factories = new TreeMap<>();
            for (GroupModel group : cluster.allGroups) {
                if (group.state(host) == ReplicaState.RUNNING || group.state(host) == ReplicaState.QUARANTINED) {
                    factories.put(group.id, cluster.machines(group, host).factory());
                }
                // Only a state on disk stays quarantined; the start rebuilds one in memory.
                if (group.state(host) == ReplicaState.QUARANTINED && group.kind != StateMachineKind.ON_DISK) {
                    group.setState(host, ReplicaState.RUNNING);
                }
            }
            if (cluster.setup.resolver()) {
                assertThat(node.groups().startAll(factories::get).keySet()).isEqualTo(cluster.quarantinedOn(host));
            } else {
                factories.forEach(node::startReplica);
            }
        }
    }

    private static void inspect(Step step) {
        String host = step.member();
        NodeHost node = step.on(host, "setAddresses and inspect");
        Map<String, String> peers = new TreeMap<>();
        ModelledCluster.hosts(peer -> !peer.equals(host))
                .forEach(peer -> peers.put(peer, ModelledCluster.address(peer)));
        node.setAddresses(peers);
        assertThat(node.addresses()).containsAllEntriesOf(peers);
        assertThat(node.localAddress()).isEqualTo(ModelledCluster.address(host));
        assertThat(node.info().groups()).extracting(GroupInfo::groupId).contains(step.group.id);
        assertThat(node.status()).isNotBlank();
        assertThat(node.warnings()).isEmpty();
    }
}
