package io.flotilla.api;

import static io.flotilla.api.ListMachines.HEADER_BYTES;
import static io.flotilla.api.ModelledCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException.DeadlineExceeded;
import io.flotilla.FlotillaException.LookupFailed;
import io.flotilla.HostMetrics;
import io.flotilla.NodeHost;
import io.flotilla.Routing;
import io.flotilla.model.MembershipEntry;
import java.time.Duration;
import java.util.List;

/** Listener events and metrics. */
final class ObserverOperations {
    static final List<Operation> ALL = List.of(
            new Operation("events", 4, ObserverOperations::events),
            new Operation("metrics", 3, ObserverOperations::metrics));

    private ObserverOperations() {}

    /** Events may skip states, but must end at the latest. */
    private static void events(Step step) {
        ModelledCluster cluster = step.cluster;
        step.require(cluster.setup.observed());
        long group = step.group.id;
        String host = step.member();
        NodeHost node = step.on(host, "snapshot and compare events");
        HostObserver observer = cluster.observer(host);
        MembershipEntry membership = MembershipOperations.check(cluster, step.group, host);
        long snapshot = cluster.await(node.snapshot(group, TIMEOUT)).index();
        cluster.awaitUntil("the leader is reported", () -> node.leader(group).equals(observer.leaders.get(group)));
        cluster.awaitUntil("the membership is reported", () -> {
            MembershipEntry reported = observer.memberships.get(group);
            return reported != null
                    && reported.index() >= membership.index()
                    && reported.membership().equals(node.info(group).membership());
        });
        cluster.awaitUntil(
                "the snapshot is reported", () -> observer.snapshotIndexes.getOrDefault(group, 0L) >= snapshot);
        cluster.awaitUntil("the compaction is reported", () -> {
            long first = node.info(group).firstIndex();
            return first == 1 || observer.firstIndexes.getOrDefault(group, 1L) == first;
        });
        assertThat(observer.destroyed).doesNotHaveDuplicates().doesNotContain(group);
    }

    /** Each request is counted once, and only on the host of its caller. */
    private static void metrics(Step step) {
        ModelledCluster cluster = step.cluster;
        step.require(cluster.setup.observed());
        String host = step.proposer();
        HostObserver leader = cluster.observer(cluster.leader(step.group));
        ModelledCluster.HOSTS.forEach(each -> cluster.observer(each).requests.clear());
        NodeHost node = step.on(host, "count requests");
        DataOperations.write(cluster, step.group, host, HEADER_BYTES);
        SessionOperations.write(step, SessionOperations.open(step, host));
        cluster.await(node.read(step.group.id, ListMachines.ByteQuery.IDS.bytes(), TIMEOUT));
        cluster.assertRefused(LookupFailed.class, () -> node.read(step.group.id, new byte[1], TIMEOUT));
        cluster.assertRefused(
                DeadlineExceeded.class,
                () -> node.propose(step.group.id, new byte[HEADER_BYTES], Duration.ZERO, Routing.FORWARD));
        assertThat(cluster.observer(host).requests)
                .containsExactly(
                        "PROPOSAL ok", "PROPOSAL ok", "READ ok", "READ LookupFailed", "PROPOSAL DeadlineExceeded");
        assertThat(ModelledCluster.hosts(
                        each -> !cluster.observer(each).requests.isEmpty()))
                .containsExactly(host);
        DataOperations.write(cluster, step.group, cluster.leader(step.group), HEADER_BYTES);
        assertThat(leader.lowestSamples).containsOnlyKeys(HostMetrics.Sample.values());
        assertThat(leader.lowestSamples.values()).allMatch(value -> value >= 0);
    }
}
