package io.flotilla.fleet.placement;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static io.flotilla.statemachine.StateMachineKind.IN_MEMORY;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.ProposalResult;
import io.flotilla.ReplicaRole;
import io.flotilla.Routing;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.LeaderBalancing;
import io.flotilla.fleet.Fleet;
import io.flotilla.placement.PlacementConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Drain and leader balancing, with twelve groups on h1 to h3 that start with their leaders on h1. */
@Tag("slow")
class LeaderPlacementTest {
    private static final int GROUPS = 12;

    private static Fleet fleet(@Nullable LeaderBalancing balancing) {
        Fleet fleet = new Fleet(
                IN_MEMORY, (host, config) -> config.engine(EngineConfig.DEFAULT).leaderBalancing(balancing));
        IntStream.rangeClosed(1, GROUPS).forEach(group -> fleet.create(group, 3));
        return fleet;
    }

    private static List<Long> leaders(Fleet fleet) {
        return IntStream.rangeClosed(1, 3)
                .mapToObj(host -> fleet.host(host).info().groups().stream()
                        .filter(info -> info.replicaRole() == ReplicaRole.LEADER)
                        .count())
                .toList();
    }

    @Test
    void drainSpreadsLeadersAndKeepsThemAwayUntilItEnds() {
        Fleet fleet = fleet(null).create(99, 1);

        assertThat(fleet.await(fleet.host(1).drain(TIMEOUT))).containsExactly(99L);

        assertThat(leaders(fleet)).containsExactly(1L, 6L, 6L);
        fleet.stage.runFor(10_000);
        fleet.assertFails(
                fleet.host(2).transferLeadership(1, "h1", TIMEOUT), FlotillaException.Busy.class, Outcome.NOT_APPLIED);
        assertThat(fleet.await(fleet.host(2).drain(TIMEOUT))).isEmpty();
        assertThat(leaders(fleet)).containsExactly(1L, 0L, 12L);
        fleet.host(1).undrain();
        fleet.stage.runFor(10);
        fleet.await(fleet.host(1).transferLeadership(1, "h1", TIMEOUT));
    }

    @Test
    void closeFailsNoWriteOfOtherHosts() {
        Fleet fleet = fleet(null);
        fleet.stage.setDelays(2);
        List<CompletableFuture<?>> writers = new ArrayList<>();
        for (int i = 0; i < 3 * GROUPS; i++) {
            writers.add(writeRepeatedly(fleet.host(2 + i / GROUPS), 1 + i % GROUPS, 100));
            fleet.stage.runFor(1);
        }

        fleet.host(1).close();

        assertThat(writers).noneMatch(CompletableFuture::isDone);
        writers.forEach(fleet::await);
        assertThat(fleet.count(2)).isEqualTo(300L);
    }

    private static CompletableFuture<ProposalResult> writeRepeatedly(NodeHost host, long group, int times) {
        CompletableFuture<ProposalResult> write = host.propose(group, COMMAND, TIMEOUT, Routing.FORWARD);
        return times == 1 ? write : write.thenCompose(result -> writeRepeatedly(host, group, times - 1));
    }

    @Test
    void balancerKeepsItsRateServesARestartedHostAndThenRests() {
        Fleet fleet = fleet(new LeaderBalancing(Duration.ofSeconds(3), 2, group -> Set.of()));
        fleet.until(() -> leaders(fleet).get(0) < GROUPS);
        fleet.stage.runFor(2_000);
        assertThat(leaders(fleet)).containsExactly(10L, 1L, 1L);
        fleet.crash(1);
        fleet.stage.runFor(5_000);

        fleet.start(1);

        fleet.until(() -> leaders(fleet).equals(List.of(4L, 4L, 4L)));
        fleet.stage.runFor(1_000);
        Long changes = fleet.host(1).info().counters().get("leader_changes");
        fleet.stage.runFor(30_000);
        assertThat(fleet.host(1).info().counters()).containsEntry("leader_changes", changes);
    }

    @Test
    void preferredHostsComeFirst() {
        Fleet fleet = fleet(LeaderBalancing.DEFAULT.withPreferredHosts(group -> group <= 8 ? Set.of("h3") : Set.of()));

        fleet.stage.runFor(20_000);

        assertThat(leaders(fleet)).containsExactly(2L, 2L, 8L);
    }

    @Test
    void placementHonoursPreferredHostsWhileTheyCanLead() {
        // An interval of a day keeps the hosts' own balancers out of this test.
        Fleet fleet =
                placedFleet(new LeaderBalancing(Duration.ofDays(1), 1, group -> group <= 8 ? Set.of("h3") : Set.of()));
        fleet.until(() -> placedLeaders(fleet).equals(List.of(2L, 2L, 8L)));

        fleet.await(fleet.host(3).drain(TIMEOUT));
        fleet.stage.runFor(10_000);
        assertThat(placedLeaders(fleet)).containsExactly(6L, 6L, 0L);

        fleet.host(3).undrain();
        fleet.until(() -> placedLeaders(fleet).equals(List.of(2L, 2L, 8L)));
        fleet.stage.runFor(100); // h1 learns of the last transfer
        long changes = fleet.host(1).info().counters().getOrDefault("leader_changes", 0L);
        fleet.stage.runFor(10_000);
        assertThat(fleet.host(1).info().counters()).containsEntry("leader_changes", changes);
    }

    @Test
    void placementBalancesAlthoughPreferredHostsThrows() {
        Fleet fleet = placedFleet(new LeaderBalancing(Duration.ofDays(1), 1, group -> {
            throw new IllegalStateException("no answer");
        }));
        fleet.stage.runFor(20_000);

        assertThat(placedLeaders(fleet)).containsExactly(4L, 4L, 4L);
    }

    private static Fleet placedFleet(LeaderBalancing balancing) {
        Fleet fleet =
                new Fleet(IN_MEMORY, (host, config) -> config.placement(true).leaderBalancing(balancing));
        IntStream.rangeClosed(1, GROUPS).forEach(group -> fleet.create(group, 3));
        List<String> hosts = List.of("h1", "h2", "h3");
        IntStream.rangeClosed(1, 3).forEach(host -> fleet.host(host).placement().bootstrap(hosts));
        Map<String, PlacementConfig.Host> members = new TreeMap<>();
        hosts.forEach(host -> members.put(host, new PlacementConfig.Host("", "", false)));
        PlacementConfig config = PlacementConfig.of(1, GROUPS, 3, members);
        fleet.await(fleet.host(1).placement().update(config, TIMEOUT));
        return fleet;
    }

    private static List<Long> placedLeaders(Fleet fleet) {
        return IntStream.rangeClosed(1, 3)
                .mapToObj(host -> fleet.host(host).info().groups().stream()
                        .filter(info -> info.groupId() <= GROUPS && info.replicaRole() == ReplicaRole.LEADER)
                        .count())
                .toList();
    }
}
