package io.flotilla.fleet.placement;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static io.flotilla.statemachine.StateMachineKind.IN_MEMORY;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ProblemKind;
import io.flotilla.Routing;
import io.flotilla.config.LeaderBalancing;
import io.flotilla.fleet.Fleet;
import io.flotilla.placement.Placement;
import io.flotilla.placement.PlacementConfig;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A preferred host that cannot lead must not block writes. Group 1 runs on h1 to h3, and starts with its leader on h1.
 */
@Tag("slow")
class PreferredHostFaultsTest {
    private Supplier<Set<String>> preferred = Set::of;

    @ParameterizedTest(name = "placement: {0}")
    @ValueSource(booleans = {true, false})
    void leadershipDoesNotMoveToAStuckStateMachine(boolean placement) {
        Fleet fleet = fleet(placement);
        CompletableFuture<Long> blockedMs = new CompletableFuture<>();
        AtomicLong earlyBlockedMs = new AtomicLong();
        // The simulation continues inside the update, so for h3 that call hangs.
        fleet.disk("h3", 1).duringNextUpdate(() -> {
            fleet.until(() -> fleet.host(3).info(1).has(ProblemKind.STUCK));
            preferred = () -> Set.of("h3");
            // A balancer may try one transfer until h3's last announcement expires. That blocks for an election
            // timeout.
            earlyBlockedMs.set(blockedMs(fleet, 5));
            blockedMs.complete(blockedMs(fleet, 20));
        });

        fleet.write(1);

        assertThat(fleet.await(blockedMs))
                .as("ms for which writes were blocked")
                .isZero();
        assertThat(earlyBlockedMs).hasValueLessThan(placement ? 1 : 1_500);
    }

    @ParameterizedTest(name = "placement: {0}")
    @ValueSource(booleans = {true, false})
    void preferredHostWhoseResponsesAreLostBlocksNoWrites(boolean placement) {
        Fleet fleet = fleet(placement);
        fleet.stage.setLoss("h3", "h1", 100);
        fleet.stage.runFor(3_000);

        preferred = () -> Set.of("h3");

        assertThat(blockedMs(fleet, 20)).as("ms for which writes were blocked").isZero();
    }

    @Test
    void balancerPausesAfterFailedTransfersToALaggingHost() {
        Fleet fleet = fleet(false);
        fleet.stage.setDelay("h3", "h1", 3_000);
        fleet.stage.runFor(3_000);

        preferred = () -> Set.of("h3");

        assertThat(blockedMs(fleet, 60)).as("ms for which writes were blocked").isLessThan(10_000);
    }

    @Test
    void balancerContinuesAfterPreferredHostsThrowsAnError() {
        Fleet fleet = fleet(false);
        preferred = () -> {
            throw new AssertionError("no answer");
        };
        fleet.stage.runFor(5_000);

        preferred = () -> Set.of("h3");
        fleet.stage.runFor(10_000);

        assertThat(fleet.host(1).leader(1).hostId()).isEqualTo("h3");
    }

    private Fleet fleet(boolean placement) {
        LeaderBalancing balancing =
                LeaderBalancing.DEFAULT.withPreferredHosts(group -> group == 1 ? preferred.get() : Set.of());
        Fleet fleet = new Fleet(
                IN_MEMORY, (host, config) -> config.placement(placement).leaderBalancing(balancing));
        fleet.create(1, 3);
        if (placement) {
            List<String> hosts = List.of("h1", "h2", "h3");
            IntStream.rangeClosed(1, 3)
                    .forEach(host -> fleet.host(host).placement().bootstrap(hosts));
            Map<String, PlacementConfig.Host> members = new TreeMap<>();
            hosts.forEach(host -> members.put(host, new PlacementConfig.Host("", "", false)));
            fleet.await(fleet.host(1).placement().update(PlacementConfig.of(1, 1, 3, members), TIMEOUT));
            fleet.await(fleet.host(2).transferLeadership(Placement.METADATA_GROUP, "h2", TIMEOUT));
        }
        return fleet;
    }

    /** Writes on h1 for that long, and returns the total time of the writes that took over 200 ms. */
    private static long blockedMs(Fleet fleet, int seconds) {
        long blockedMs = 0;
        long endMs = fleet.stage.nowMs() + 1_000L * seconds;
        while (fleet.stage.nowMs() < endMs) {
            long startMs = fleet.stage.nowMs();
            fleet.until(fleet.host(1).propose(1, COMMAND, Duration.ofSeconds(3), Routing.FORWARD)::isDone);
            long elapsedMs = fleet.stage.nowMs() - startMs;
            blockedMs += elapsedMs > 200 ? elapsedMs : 0;
            fleet.stage.runFor(100);
        }
        return blockedMs;
    }
}
