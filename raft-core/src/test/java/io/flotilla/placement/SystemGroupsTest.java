package io.flotilla.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ReplicaRole;
import io.flotilla.model.MemberRole;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SystemGroupsTest {
    /** A letter is a host in that zone, and a dash one without a zone. */
    @ParameterizedTest
    @CsvSource({
        "-, 1, 1",
        "---, 1, 3",
        "----, 3, 3",
        "----, 4, 4",
        "-----, 1, 5",
        "xxyyz, 3, 5",
        "xxxyz, 3, 3",
        "xxxyyy, 3, 3",
        "-------, 7, 7"
    })
    void voters(String zones, int replicas, int expected) {
        PlacementConfig config = config(zones, replicas).withSystemGroups(List.of(9L, Placement.METADATA_GROUP));
        assertThat(List.of(config.replicasOf(9), config.replicasOf(Placement.METADATA_GROUP), config.replicasOf(1)))
                .containsExactly(expected, expected, replicas);
    }

    @Test
    void leadersOfSystemGroupsAreNotLoad() {
        PlacementConfig config = config("--", 2);
        ClusterView view = new ClusterView(
                new TreeMap<>(Map.of("h0", ClusterView.Host.UP, "h1", ClusterView.Host.UP)),
                List.of(group(1, "h0"), group(2, "h0"), group(8, "h1"), group(9, "h1")));
        assertThat(Planner.plan(config, view)).isEmpty();
        assertThat(Planner.plan(config.withSystemGroups(List.of(8L, 9L)), view))
                .extracting(Move::to)
                .containsExactly(List.of("h1"));
    }

    @Test
    void hostThatCannotReadTheLogOfAGroupGetsNoReplicaOfIt() {
        ClusterView.Group packed = group(1, "h0");
        ClusterView view = new ClusterView(
                new TreeMap<>(Map.of("h0", ClusterView.Host.UP, "h1", ClusterView.Host.UP, "h2", ClusterView.Host.UP)),
                List.of(new ClusterView.Group(1, "h0", 2, 1, 2, packed.replicas(), List.of("h2")), group(2, "h1")));

        assertThat(Planner.plan(config("---", 3), view))
                .filteredOn(move -> move.to().contains("h2"))
                .extracting(Move::groupId)
                .containsExactly(2L);
    }

    private static ClusterView.Group group(long id, String leader) {
        return new ClusterView.Group(
                id,
                leader,
                2,
                1,
                2,
                Stream.of("h0", "h1")
                        .map(host -> new ClusterView.Replica(
                                host,
                                MemberRole.VOTER,
                                MemberRole.VOTER,
                                false,
                                host.equals(leader) ? ReplicaRole.LEADER : ReplicaRole.FOLLOWER,
                                2,
                                "",
                                Duration.ZERO,
                                ClusterView.Damage.NONE))
                        .toList());
    }

    private static PlacementConfig config(String zones, int replicas) {
        Map<String, PlacementConfig.Host> hosts = new TreeMap<>();
        zones.chars()
                .forEach(zone -> hosts.put(
                        "h" + hosts.size(),
                        new PlacementConfig.Host("", zone == '-' ? "" : Character.toString(zone), false)));
        return PlacementConfig.ofRegistry(replicas, hosts);
    }
}
