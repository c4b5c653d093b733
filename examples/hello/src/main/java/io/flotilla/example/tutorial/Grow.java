package io.flotilla.example.tutorial;

import static io.flotilla.Blocking.await;

import io.flotilla.NodeHost;
import io.flotilla.placement.ClusterView;
import io.flotilla.placement.Placement;
import io.flotilla.placement.PlacementConfig;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;

/** Creates groups through the registry, and spreads them over a fourth host. */
public final class Grow {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private Grow() {}

    /** Keeps its data under {@code data} in the working directory. */
    public static void main(String[] args) throws InterruptedException {
        try (NodeHost a = Hosts.startWithPlacement("a");
                NodeHost b = Hosts.startWithPlacement("b");
                NodeHost c = Hosts.startWithPlacement("c")) {
            createGroups(a);
            addHost(a);
        }
    }

    static PlacementConfig.Host entry(String id) {
        return new PlacementConfig.Host(Hosts.address(id), "zone-" + id, /* leaving= */ false);
    }

    private static void createGroups(NodeHost a) throws InterruptedException {
        if (await(a.placement().read(TIMEOUT)) == null) {
            var hosts = Map.of("a", entry("a"), "b", entry("b"), "c", entry("c"));
            await(a.placement().update(PlacementConfig.ofRegistry(3, hosts), TIMEOUT));
        }
        for (long group = 1; group <= 12; group++) {
            await(a.groups().create(group, TIMEOUT));
            await(a.propose(group, new byte[] {1}, TIMEOUT));
        }
        System.out.println("groups: " + await(a.groups().list(TIMEOUT)).size());
    }

    private static void addHost(NodeHost a) throws InterruptedException {
        try (NodeHost d = Hosts.startWithPlacement("d")) {
            var config = Objects.requireNonNull(await(a.placement().read(TIMEOUT)));
            await(a.placement().update(config.withHost("d", entry("d")), TIMEOUT));
            while (groupsOn("d", await(a.placement().observe(TIMEOUT))) < 9) {
                Thread.sleep(200);
            }
            var result = await(d.propose(12, new byte[] {1}, TIMEOUT));
            System.out.println("total of group 12, through d: " + result.value());
        }
    }

    private static long groupsOn(String id, ClusterView view) {
        return view.groups().stream()
                .filter(group -> group.groupId() != Placement.METADATA_GROUP && !group.isMoving())
                .filter(group -> group.replicas().stream()
                        .anyMatch(replica -> replica.hostId().equals(id)))
                .count();
    }
}
