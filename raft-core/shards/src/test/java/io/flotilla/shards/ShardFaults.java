package io.flotilla.shards;

import static io.flotilla.shards.ShardStage.HOSTS;
import static io.flotilla.shards.ShardStage.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.NodeHost;
import io.flotilla.RepairPlan;
import io.flotilla.ReplicaRole;
import io.flotilla.StoppedHost;
import io.flotilla.placement.Placement;
import io.flotilla.placement.PlacementConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.LongPredicate;

/** A cluster with two groups, and the faults that directed tests inject. */
abstract class ShardFaults {
    static final long FIRST = Shards.MAP_GROUP + 1;

    ShardStage cluster = new ShardStage(1, 2);

    void pin(Map<Long, List<String>> pins) {
        storePins(pins);
        cluster.stage.runFor(30_000);
        pins.forEach((group, hosts) -> assertThat(hostsOf(group)).isEqualTo(hosts));
    }

    void setH4(boolean leaving) {
        PlacementConfig config = Objects.requireNonNull(host("h2").placement().cached());
        cluster.await(host("h2")
                .placement()
                .update(config.withHost("h4", new PlacementConfig.Host("", "", leaving)), TIMEOUT));
        cluster.stage.runFor(30_000);
    }

    void keepOnly(List<String> survivors) {
        String survivor = survivors.get(0);
        PlacementConfig config =
                Objects.requireNonNull(host(survivor).placement().cached());
        Map<String, PlacementConfig.Host> hosts = new TreeMap<>(config.hosts());
        hosts.replaceAll((id, each) -> each.withLeaving(!survivors.contains(id)));
        cluster.await(host(survivor)
                .placement()
                .update(config.withPins(Map.of()).withReplicas(survivors.size()).withHosts(hosts), TIMEOUT));
    }

    /** Crashes a host that has caught up, and returns another. */
    String stop(String id) {
        cluster.stage.runFor(3_000);
        cluster.crash(id);
        cluster.stage.runFor(10_000);
        return cluster.up().get(0);
    }

    /** Also names that host as the only survivor, so any wait for the others rests on the configuration. */
    void repair(String survivor, LongPredicate wanted) {
        stopAndRepair(survivor, wanted);
        if (wanted.test(Placement.METADATA_GROUP)) {
            cluster.confirmSurvivorsSoon(List.of(survivor));
        }
    }

    /** Stops all hosts, and repairs groups from their replicas on one. */
    void stopAndRepair(String survivor, LongPredicate wanted) {
        cluster.up().forEach(cluster::crash);
        List<Long> repaired = new ArrayList<>();
        try (StoppedHost host = cluster.stage.stopped(survivor)) {
            for (RepairPlan plan : host.plans()) {
                if (wanted.test(plan.groupId())) {
                    host.repair(plan);
                    repaired.add(plan.groupId());
                }
            }
        }
        for (String id : HOSTS.stream().filter(each -> !each.equals(survivor)).toList()) {
            try (StoppedHost host = cluster.stage.stopped(id)) {
                host.plans().stream()
                        .map(RepairPlan::groupId)
                        .filter(repaired::contains)
                        .forEach(host::discard);
            }
        }
    }

    List<String> hostsOf(long group) {
        return cluster.up().stream()
                .filter(id -> host(id).info().groups().stream()
                        .anyMatch(each -> each.groupId() == group && each.replicaRole() != ReplicaRole.REMOVED))
                .toList();
    }

    NodeHost host(String id) {
        return cluster.stage.host(id);
    }

    /** Also for groups that do not exist yet. */
    void storePins(Map<Long, List<String>> pins) {
        NodeHost host = host(cluster.up().get(0));
        PlacementConfig config = Objects.requireNonNull(host.placement().cached());
        cluster.await(host.placement().update(config.withPins(pins), TIMEOUT));
    }
}
