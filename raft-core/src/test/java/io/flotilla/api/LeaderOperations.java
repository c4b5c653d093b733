package io.flotilla.api;

import static io.flotilla.api.ModelledCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException.InvalidRequest;
import io.flotilla.LeaderInfo;
import io.flotilla.NodeHost;
import io.flotilla.config.LeaderBalancing;
import java.time.Duration;
import java.util.List;
import java.util.Set;

/** Leader lookup, draining and balancing. The last two end within their operation: the others expect stable leaders. */
final class LeaderOperations {
    static final List<Operation> ALL = List.of(
            new Operation("find leader", 3, LeaderOperations::findLeader),
            new Operation("drain", 5, LeaderOperations::drain),
            new Operation("balance", 1, LeaderOperations::balance));

    private static final Duration BALANCE_INTERVAL = Duration.ofSeconds(1);

    private LeaderOperations() {}

    private static void findLeader(Step step) {
        LeaderInfo found = step.cluster.await(
                step.on(step.proposer(), "findLeader").groups().findLeader(step.group.id, TIMEOUT));
        assertThat(found).isEqualTo(step.cluster.host(step.member()).leader(step.group.id));
    }

    /** No write may fail, and the host keeps only the groups that have no other voter available. */
    private static void drain(Step step) {
        ModelledCluster cluster = step.cluster;
        String host = step.flip() ? cluster.leader(step.group) : step.proposer();
        List<Long> kept = cluster.groups.stream()
                .filter(group -> cluster.servingVoters(group).equals(List.of(host)))
                .map(group -> group.id)
                .toList();
        InFlightWrites writes = new InFlightWrites(step, 3);
        NodeHost node = step.on(host, "drain");
        assertThat(cluster.await(node.drain(TIMEOUT))).as("groups still led").containsExactlyInAnyOrderElementsOf(kept);
        writes.checkAllSucceed();
        ClusterChecks.settle(cluster);
        assertThat(ledBy(cluster, host)).isEqualTo(kept);
        step.on(host, "undrain").undrain();
        cluster.stage.runFor(2 * ModelledCluster.LAG_MS); // the peers are notified
    }

    private static void balance(Step step) {
        ModelledCluster cluster = step.cluster;
        Set<String> preferred = step.flip() ? Set.of() : Set.of(step.pick(ModelledCluster.HOSTS));
        step.cluster.assertRefused(
                InvalidRequest.class, () -> new LeaderBalancing(BALANCE_INTERVAL, 0, group -> preferred));
        cluster.log("balance with preferred hosts " + preferred);
        cluster.balancing = new LeaderBalancing(BALANCE_INTERVAL, 1, group -> preferred);
        HostOperations.restart(step, ModelledCluster.hosts(cluster::isReachable));
        ClusterChecks.settle(cluster);
        cluster.awaitUntil("leaders are balanced", () -> {
            List<LeaderInfo> before = leaders(cluster);
            new InFlightWrites(step, 2).checkAllSucceed();
            cluster.stage.runFor(2 * BALANCE_INTERVAL.toMillis());
            return before.equals(leaders(cluster))
                    && cluster.groups.stream().allMatch(group -> isBalanced(cluster, group, preferred));
        });
        List<LeaderInfo> balanced = leaders(cluster);
        cluster.stage.runFor(3 * BALANCE_INTERVAL.toMillis());
        assertThat(leaders(cluster)).as("leaders of a balanced cluster").isEqualTo(balanced);
        cluster.balancing = null;
        HostOperations.restart(step, ModelledCluster.hosts(cluster::isReachable));
    }

    private static boolean isBalanced(ModelledCluster cluster, GroupModel group, Set<String> preferred) {
        String leader = cluster.leader(group);
        List<String> voters = cluster.servingVoters(group);
        if (voters.stream().anyMatch(preferred::contains)) {
            return preferred.contains(leader);
        }
        int led = ledBy(cluster, leader).size();
        return voters.contains(leader)
                && voters.stream().allMatch(voter -> ledBy(cluster, voter).size() >= led - 1);
    }

    private static List<Long> ledBy(ModelledCluster cluster, String host) {
        return leaders(cluster).stream()
                .filter(leader -> leader.hostId().equals(host))
                .map(LeaderInfo::groupId)
                .toList();
    }

    private static List<LeaderInfo> leaders(ModelledCluster cluster) {
        return cluster.groups.stream()
                .map(group -> cluster.host(cluster.serving(group).get(0)).leader(group.id))
                .toList();
    }
}
