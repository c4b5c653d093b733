package io.flotilla.fleet.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ProblemKind;
import io.flotilla.Routing;
import io.flotilla.config.LeaderBalancing;
import io.flotilla.fleet.Fleet;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.statemachine.StateMachineKind;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Six groups on h1 to h3 under a light load, with the balancer or with placement. */
@Tag("slow")
class DistantHostTest {
    private static final int GROUPS = 6;
    private Set<String> preferredForFirstGroup = Set.of();
    private final Fleet fleet = new Fleet(
            StateMachineKind.IN_MEMORY,
            (host, config) -> config.placement(true)
                    .leaderBalancing(LeaderBalancing.DEFAULT.withPreferredHosts(
                            group -> group == 1 ? preferredForFirstGroup : Set.of())));

    @ParameterizedTest(name = "placement: {0}")
    @ValueSource(booleans = {false, true})
    void distantHostKeepsOnlyItsPreferredGroupUntilItRecovers(boolean placement) {
        preferredForFirstGroup = Set.of("h3");
        start(placement);
        setDistance(40);
        write(20);
        assertThat(ledBy("h3")).containsExactly(1L);
        assertThat(fleet.host(3).health().problemsOf(ProblemKind.HOST_SLOW)).isNotEmpty();
        assertThat(fleet.host(3).health().ready()).isTrue();

        long terms = terms();
        for (int i = 0; i < 3; i++) {
            setDistance(0);
            write(8);
            setDistance(40);
            write(8);
        }
        assertThat(terms()).as("terms while the link is unsteady").isEqualTo(terms);

        setDistance(0);
        fleet.stage.runFor(40_000);
        assertThat(ledBy("h3")).hasSize(2);
        assertThat(fleet.host(3).health().problemsOf(ProblemKind.HOST_SLOW)).isEmpty();
    }

    @Test
    void slowLeaderStepsDownIfItsLinksLeaveItWithoutASuccessor() {
        preferredForFirstGroup = Set.of("h3");
        start(false);
        setDistance(40);
        write(20);
        assertThat(ledBy("h3")).containsExactly(1L);

        // After the connections break, the leader must probe both voters. Only its heartbeats get through.
        var unused = fleet.host(3).propose(1, Fleet.COMMAND, Fleet.TIMEOUT, Routing.FORWARD);
        fleet.stage.runFor(10);
        fleet.stage.partition(List.of("h3"), List.of("h1", "h2"));
        fleet.stage.runFor(100);
        fleet.stage.heal();
        setDistance(40);
        long untilNs = fleet.stage.world().nowNs() + 10_000_000_000L;
        fleet.stage.world().network().link(3, 1).holdData(untilNs);
        fleet.stage.world().network().link(3, 2).holdData(untilNs);
        fleet.stage.runFor(1_000);
        assertThat(ledBy("h3")).containsExactly(1L);

        preferredForFirstGroup = Set.of();
        fleet.stage.runFor(4_000);
        assertThat(fleet.host(1).leader(1).hostId()).isIn("h1", "h2");
    }

    @Test
    void slowLeaderRetriesAFailedTransferAsSoonAsItHasASuccessorAgain() {
        preferredForFirstGroup = Set.of("h3");
        start(false);
        setDistance(40);
        write(20);
        // The others cannot elect a leader while h2 drains, so h3 does not step down.
        fleet.await(fleet.host(2).drain(Fleet.TIMEOUT));
        long untilNs = fleet.stage.world().nowNs() + 3_000_000_000L;
        fleet.stage.world().network().link(3, 1).holdData(untilNs);
        var unused = fleet.host(3).propose(1, Fleet.COMMAND, Fleet.TIMEOUT, Routing.FORWARD);
        preferredForFirstGroup = Set.of();
        fleet.stage.runFor(1_100);

        // The transfer to h1 fails while h1 accepts no leaderships.
        var unusedDrain = fleet.host(1).drain(Fleet.SHORT);
        fleet.stage.runFor(1_900);
        assertThat(ledBy("h3")).contains(1L);
        fleet.host(1).undrain();

        fleet.until(() -> ledBy("h1").contains(1L), 1_500);
    }

    @ParameterizedTest(name = "placement: {0}")
    @ValueSource(booleans = {false, true})
    void slowHostGetsNoLeadershipAfterItReconnects(boolean placement) {
        start(placement);
        setDistance(40);
        write(20);
        assertThat(ledBy("h3")).isEmpty();
        long terms = terms();

        for (int i = 0; i < 10; i++) {
            fleet.stage.partition(List.of("h3"), List.of("h1", "h2"));
            fleet.stage.runFor(50 + 10 * i);
            fleet.stage.heal();
            setDistance(40);
            write(15);
        }

        assertThat(terms()).isEqualTo(terms);
    }

    @Test
    void roundTripAboveTheElectionTimeoutCountsAtOnce() {
        start(false);
        setDistance(600);
        write(6);
        assertThat(fleet.host(3).health().problemsOf(ProblemKind.HOST_SLOW)).isNotEmpty();
    }

    @Test
    void nothingMovesWhenAllHostsAreSlow() {
        start(false);
        long terms = terms();
        fleet.stage.setDelays(100);
        write(30);
        assertThat(terms()).isEqualTo(terms);
        assertThat(fleet.stage.hosts().values()).noneMatch(host -> host.health().has(ProblemKind.HOST_SLOW));
    }

    private void start(boolean placement) {
        LongStream.rangeClosed(1, GROUPS).forEach(group -> fleet.create(group, 3));
        if (placement) {
            Map<String, PlacementConfig.Host> hosts = new TreeMap<>();
            List.of("h1", "h2", "h3").forEach(host -> hosts.put(host, new PlacementConfig.Host("", "", false)));
            hosts.keySet().forEach(host -> fleet.stage.host(host).placement().bootstrap(List.copyOf(hosts.keySet())));
            fleet.await(fleet.host(1).placement().update(PlacementConfig.of(1, GROUPS, 3, hosts), Fleet.TIMEOUT));
        }
        write(10);
        assertThat(ledBy("h3")).hasSize(2);
    }

    private void setDistance(int oneWayMs) {
        for (String other : List.of("h1", "h2")) {
            fleet.stage.setDelay("h3", other, oneWayMs);
            fleet.stage.setDelay(other, "h3", oneWayMs);
        }
    }

    private void write(int seconds) {
        for (int i = 0; i < 4 * seconds; i++) {
            var unused = fleet.host(1).propose(1 + i % GROUPS, Fleet.COMMAND, Fleet.TIMEOUT, Routing.FORWARD);
            fleet.stage.runFor(250);
        }
    }

    private List<Long> ledBy(String host) {
        return LongStream.rangeClosed(1, GROUPS)
                .filter(group -> fleet.host(1).leader(group).hostId().equals(host))
                .boxed()
                .toList();
    }

    private long terms() {
        return LongStream.rangeClosed(1, GROUPS)
                .map(group -> fleet.host(1).leader(group).term())
                .sum();
    }
}
