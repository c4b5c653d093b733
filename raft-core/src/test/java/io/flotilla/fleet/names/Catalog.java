package io.flotilla.fleet.names;

import io.flotilla.NodeHost;
import io.flotilla.StoppedHost;
import io.flotilla.fleet.CounterHosts;
import io.flotilla.fleet.Rig;
import io.flotilla.placement.Placement;
import io.flotilla.sim.Stage;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** What an operator does with the metadata group of simulated hosts. */
public record Catalog(CounterHosts hosts) {
    /** Starts the group on the first three hosts, and stores a configuration with all. */
    public CompletableFuture<?> found(List<String> hostIds, int replicas) {
        hostIds.forEach(id -> hosts.host(id).placement().bootstrap(hostIds.subList(0, 3)));
        return hosts.host(1).placement().update(Rig.registryOn(hostIds, replicas), Duration.ofSeconds(30));
    }

    /** The running hosts that have a replica of the group, in order. */
    public List<String> members() {
        return hosts.stage.hosts().keySet().stream()
                .filter(id -> hasReplica(hosts.stage.host(id)))
                .toList();
    }

    private static boolean hasReplica(NodeHost host) {
        return host.groups().recorded().stream().anyMatch(each -> each.groupId() == Placement.METADATA_GROUP);
    }

    /** Kills all hosts, and keeps only the survivor's log of the group. The caller starts them again. */
    public void repair(String survivor) {
        Stage stage = hosts.stage;
        List<String> members = members();
        List.copyOf(stage.hosts().keySet()).forEach(stage::crash);
        for (String id : members) {
            try (StoppedHost stopped = stage.stopped(id)) {
                if (id.equals(survivor)) {
                    stopped.repair(stopped.plan(Placement.METADATA_GROUP));
                } else {
                    stopped.discard(Placement.METADATA_GROUP);
                }
            }
        }
    }
}
