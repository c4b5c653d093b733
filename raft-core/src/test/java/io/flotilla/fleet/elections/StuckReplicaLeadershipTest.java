package io.flotilla.fleet.elections;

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
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One stuck state machine must not block its group. Group 1 runs on h1 to h3, and starts with its leader on h1. */
@Tag("slow")
class StuckReplicaLeadershipTest {
    private Set<String> preferred = Set.of();

    @ParameterizedTest(name = "after a failed transfer: {0}")
    @ValueSource(booleans = {false, true})
    void removedLeaderTransfersItsLeadership(boolean failedTransfer) {
        Fleet fleet = new Fleet(IN_MEMORY).create(1, 3);
        duringUpdate(fleet, 3, () -> {
            awaitStuck(fleet, 3);
            if (failedTransfer) {
                fleet.until(fleet.host(1).transferLeadership(1, "h3", TIMEOUT)::isDone);
            }
            return true;
        });
        fleet.stage.runFor(3_000);
        var unused = fleet.host(1).groups().removeMember(1, "h1", TIMEOUT);
        assertThat(blockedMs(fleet, 2, 10))
                .as("ms for which writes were blocked")
                .isLessThan(500);
    }

    @Test
    void drainBlocksNoWritesIfTheOnlySuccessorIsStuck() {
        Fleet fleet = new Fleet(IN_MEMORY).create(1, 3);
        long blockedMs = duringUpdate(fleet, 3, () -> {
            awaitStuck(fleet, 3);
            fleet.crash(2);
            fleet.stage.runFor(3_000);
            fleet.until(fleet.host(1).drain(TIMEOUT)::isDone);
            return blockedMs(fleet, 1, 30);
        });
        assertThat(blockedMs).as("ms for which writes were blocked").isLessThan(5_000);
    }

    @Test
    void drainPausesIfAllSuccessorsAreStuck() {
        Fleet fleet = new Fleet(IN_MEMORY).create(1, 3);
        long blockedMs = duringUpdate(fleet, 3, () -> {
            awaitStuck(fleet, 3);
            return duringUpdate(fleet, 2, () -> {
                awaitStuck(fleet, 2);
                fleet.until(fleet.host(1).drain(TIMEOUT)::isDone);
                return blockedMs(fleet, 1, 30);
            });
        });
        assertThat(blockedMs).as("ms for which writes were blocked").isLessThan(5_000);
    }

    @Test
    void repeatedDrainTriesARecoveredSuccessorAtOnce() {
        Fleet fleet = new Fleet(IN_MEMORY).create(1, 2);
        duringUpdate(fleet, 2, () -> {
            awaitStuck(fleet, 2);
            fleet.until(fleet.host(1).drain(TIMEOUT)::isDone);
            fleet.stage.runFor(60_000);
            return true;
        });
        assertThat(fleet.count(2)).isEqualTo(1L);
        assertThat(fleet.await(fleet.host(1).drain(TIMEOUT))).isEmpty();
    }

    @Test
    void hostWithoutAReplicaCanTransferFromAStuckLeaderAtItsProposalLimit() {
        Fleet fleet = new Fleet(IN_MEMORY).create(1, 3);
        CompletableFuture<?> transfer = duringUpdate(fleet, 1, () -> {
            awaitStuck(fleet, 1);
            for (int bytes = 1 << 19; bytes > 0; ) {
                boolean refused = fleet.host(1)
                        .propose(1, new byte[bytes], TIMEOUT, Routing.FORWARD)
                        .isDone();
                bytes = refused ? bytes / 2 : bytes;
            }
            fleet.stage.runFor(15_000);
            CompletableFuture<?> result = fleet.host(4).transferLeadership(1, "h2", TIMEOUT);
            fleet.until(result::isDone);
            return result;
        });
        assertThat(transfer).isCompleted();
    }

    @ParameterizedTest(name = "placement: {0}")
    @ValueSource(booleans = {true, false})
    void stuckReplicaOfAnotherGroupDoesNotStopBalancing(boolean placement) {
        Fleet fleet = fleet(placement);
        fleet.create(2, 3);
        fleet.await(fleet.host(2).transferLeadership(2, "h2", TIMEOUT));
        CompletableFuture<String> leader = new CompletableFuture<>();
        fleet.disk("h1", 2).duringNextUpdate(() -> {
            fleet.until(() -> fleet.host(1).info(2).has(ProblemKind.STUCK));
            preferred = Set.of("h3");
            fleet.stage.runFor(30_000);
            leader.complete(fleet.host(3).leader(1).hostId());
        });
        var unused = fleet.host(2).propose(2, COMMAND, TIMEOUT, Routing.FORWARD);
        assertThat(fleet.await(leader)).isEqualTo("h3");
    }

    private Fleet fleet(boolean placement) {
        LeaderBalancing balancing =
                LeaderBalancing.DEFAULT.withPreferredHosts(group -> group == 1 ? preferred : Set.of());
        Fleet fleet = new Fleet(
                IN_MEMORY, (host, config) -> config.placement(placement).leaderBalancing(balancing));
        fleet.create(1, 3);
        if (placement) {
            startPlacement(fleet);
        }
        return fleet;
    }

    private static void startPlacement(Fleet fleet) {
        List<String> hosts = List.of("h1", "h2", "h3");
        hosts.forEach(host -> fleet.stage.host(host).placement().bootstrap(hosts));
        Map<String, PlacementConfig.Host> members = new TreeMap<>();
        hosts.forEach(host -> members.put(host, new PlacementConfig.Host("", "", false)));
        fleet.await(fleet.host(1).placement().update(PlacementConfig.of(1, 1, 3, members), TIMEOUT));
        fleet.await(fleet.host(2).transferLeadership(Placement.METADATA_GROUP, "h2", TIMEOUT));
    }

    /** The simulation continues inside the update, so for that host the call hangs. */
    private static <T> T duringUpdate(Fleet fleet, int host, Supplier<T> action) {
        CompletableFuture<T> result = new CompletableFuture<>();
        fleet.disk("h" + host, 1).duringNextUpdate(() -> result.complete(action.get()));
        var unused = fleet.host(1).propose(1, COMMAND, TIMEOUT, Routing.FORWARD);
        return fleet.await(result);
    }

    private static void awaitStuck(Fleet fleet, int host) {
        fleet.until(() -> fleet.host(host).info(1).has(ProblemKind.STUCK));
    }

    /** Writes on a host for that long, and returns the total time of the writes that failed or took over 200 ms. */
    private static long blockedMs(Fleet fleet, int host, int seconds) {
        long blockedMs = 0;
        long endMs = fleet.stage.nowMs() + 1_000L * seconds;
        while (fleet.stage.nowMs() < endMs) {
            long startMs = fleet.stage.nowMs();
            CompletableFuture<?> write = fleet.host(host).propose(1, COMMAND, Duration.ofSeconds(3), Routing.FORWARD);
            fleet.until(write::isDone);
            long elapsedMs = fleet.stage.nowMs() - startMs;
            blockedMs += elapsedMs > 200 || write.isCompletedExceptionally() ? Math.max(1, elapsedMs) : 0;
            fleet.stage.runFor(100);
        }
        return blockedMs;
    }
}
