package io.flotilla.example.tutorial;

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

    private static void createGroups(NodeHost a) {
        if (a.placement().read(TIMEOUT).join() == null) {
            var hosts = Map.of("a", entry("a"), "b", entry("b"), "c", entry("c"));
            a.placement().update(PlacementConfig.ofRegistry(3, hosts), TIMEOUT).join();
        }
        for (long group = 1; group <= 12; group++) {
            a.groups().create(group, TIMEOUT).join();
            a.propose(group, new byte[] {1}, TIMEOUT).join();
        }
        System.out.println("groups: " + a.groups().list(TIMEOUT).join().size());
    }

    private static void addHost(NodeHost a) throws InterruptedException {
        try (NodeHost d = Hosts.startWithPlacement("d")) {
            var config = Objects.requireNonNull(a.placement().read(TIMEOUT).join());
            a.placement().update(config.withHost("d", entry("d")), TIMEOUT).join();
            while (groupsOn("d", a.placement().observe(TIMEOUT).join()) < 9) {
                Thread.sleep(200);
            }
            var result = d.propose(12, new byte[] {1}, TIMEOUT).join();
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
