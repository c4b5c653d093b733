package io.flotilla.progress;

import static io.flotilla.progress.Deployment.TIMEOUT;

import io.flotilla.ProblemKind;
import io.flotilla.Problems;
import io.flotilla.config.EngineConfig;
import io.flotilla.placement.PlacementConfig;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** No replica of a group stays unnoticed after {@code forceDestroy}. */
@Tag("slow")
class ForceDestroyTest {
    @Test
    void stoppedReplicaIsDeletedOrReported() {
        try (CostlyHosts hosts = new CostlyHosts(Deployment.FAST, EngineConfig.DEFAULT, true)) {
            List<String> members = List.of("h1", "h2", "h3");
            members.forEach(host -> hosts.stage.host(host).placement().bootstrap(members));
            PlacementConfig.Host plain = new PlacementConfig.Host("", "", false);
            hosts.await(hosts.host(1)
                    .placement()
                    .update(PlacementConfig.ofRegistry(3, Map.of("h1", plain, "h2", plain, "h3", plain)), TIMEOUT));
            hosts.await(hosts.host(1).groups().create(1, TIMEOUT));
            hosts.stage.runFor(5_000);
            hosts.await(hosts.host(3).groups().stopReplica(1));
            hosts.await(hosts.host(1).groups().forceDestroy(1, TIMEOUT));
            hosts.stage.runFor(30_000);

            hosts.until(
                    "the replica on h3 is deleted or reported",
                    () -> hosts.host(3).groups().recorded().stream().noneMatch(replica -> replica.groupId() == 1)
                            || members.stream()
                                    .anyMatch(host -> Problems.names(
                                            hosts.stage.host(host).health(), ProblemKind.REGISTRY_BLOCKED, 1)),
                    30_000);
        }
    }
}
