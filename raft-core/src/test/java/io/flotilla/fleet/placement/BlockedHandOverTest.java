package io.flotilla.fleet.placement;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.Routing;
import io.flotilla.fleet.Fleet;
import io.flotilla.model.MemberSpec;
import io.flotilla.statemachine.StateMachineKind;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** h1 leads group 1 and drains, while its links carry heartbeats but no entries. So no transfer can finish. */
class BlockedHandOverTest {
    private static final long HELD_MS = 8_000;

    private final Fleet fleet = new Fleet(StateMachineKind.IN_MEMORY).create(1, 3);

    @Test
    void leaderStepsDownAndAnotherVoterWins() {
        long term = fleet.host(1).leader(1).term();
        CompletableFuture<List<Long>> drain = drainWithBacklog();
        fleet.stage.runFor(4_000);

        assertThat(drain).isCompletedWithValue(List.of());
        assertThat(fleet.host(2).leader(1).hostId()).isIn("h2", "h3");
        assertThat(fleet.host(2).leader(1).term()).isEqualTo(term + 1);
        fleet.write(2);
    }

    @Test
    void leaderWithALeaseKeepsTransferringAndAppendsNothing() {
        fleet.await(fleet.host(1).groups().setLease(1, Duration.ofMillis(900), TIMEOUT));
        CompletableFuture<List<Long>> drain = drainWithBacklog();
        fleet.stage.runFor(100);
        long lastIndex = fleet.host(1).info(1).lastIndex();
        CompletableFuture<?> write = fleet.host(1).propose(1, COMMAND, TIMEOUT, Routing.FORWARD);
        fleet.stage.runFor(HELD_MS - 1_000);
        assertThat(fleet.host(2).leader(1).hostId()).isEqualTo("h1");
        assertThat(fleet.host(1).info(1).lastIndex()).isEqualTo(lastIndex);

        assertThat(fleet.await(drain)).isEmpty();
        fleet.await(write);
    }

    @Test
    void leaderStaysIfTheOthersNeedItsVote() {
        fleet.crash(3);
        fleet.stage.runFor(2_000);
        assertLeaderStays();
    }

    @Test
    void leaderStaysIfTheOthersCannotReachEachOther() {
        fleet.stage.partition(List.of("h2"), List.of("h3"));
        fleet.stage.runFor(6_000);
        assertLeaderStays();
    }

    @Test
    void leaderStaysIfAVoterCannotStoreItsVote() {
        fleet.stage.hangStore("h3", true);
        for (int i = 0; i < 30; i++) {
            fleet.write(1);
            fleet.stage.runFor(1_000);
        }
        assertLeaderStays();
    }

    @Test
    void leaderStaysIfTheWitnessIsAheadOfTheOtherVoter() {
        fleet.await(fleet.host(1).groups().removeMember(1, "h3", TIMEOUT));
        fleet.await(fleet.host(1).groups().setMember(1, "h4", MemberSpec.witness(""), TIMEOUT));
        fleet.stage.runFor(2_000);
        var unused = drainWithBacklog();
        assertNoStepDown();

        fleet.stage.runFor(1_000);
        assertThat(fleet.await(fleet.host(1).drain(TIMEOUT))).isEmpty();
        fleet.crash(1);
        fleet.write(2);
    }

    @Test
    void restartedVoterDrainsOnlyOnceTheOtherHasTheEntriesOfTheWitness() {
        fleet.await(fleet.host(1).groups().removeMember(1, "h3", TIMEOUT));
        fleet.await(fleet.host(1).groups().setMember(1, "h4", MemberSpec.witness(""), TIMEOUT));
        fleet.crash(2);
        fleet.write(1);
        fleet.restart(1);
        fleet.start(2);
        fleet.stage.runFor(300);

        assertThat(fleet.await(fleet.host(1).drain(TIMEOUT))).isEmpty();

        fleet.crash(1);
        fleet.write(2);
    }

    @Test
    void drainListsAGroupThatElectsNoSuccessor() {
        CompletableFuture<List<Long>> drain = drainWithBacklog();
        fleet.mute(2, 3);
        fleet.until(() -> !fleet.host(1).leader(1).hostId().equals("h1"));
        fleet.stage.runFor(500);
        assertThat(drain).isNotDone();
        assertThat(fleet.await(fleet.host(1).drain(Fleet.SHORT))).containsExactly(1L);

        assertThat(fleet.await(drain)).isEmpty();
        assertThat(fleet.host(1).leader(1).hostId()).isIn("h2", "h3");
    }

    private void assertLeaderStays() {
        CompletableFuture<List<Long>> drain = drainWithBacklog();
        assertNoStepDown();
        assertThat(fleet.await(drain)).isEmpty();
    }

    private void assertNoStepDown() {
        assertThat(fleet.stage.runUntil(() -> !fleet.host(1).leader(1).hostId().equals("h1"), HELD_MS - 1_000))
                .as("stepped down")
                .isFalse();
    }

    private CompletableFuture<List<Long>> drainWithBacklog() {
        fleet.write(1);
        fleet.stage.runFor(100);
        long untilNs = fleet.stage.world().nowNs() + HELD_MS * 1_000_000;
        fleet.stage.world().network().link(1, 2).holdData(untilNs);
        fleet.stage.world().network().link(1, 3).holdData(untilNs);
        var unused = fleet.host(1).propose(1, COMMAND, TIMEOUT, Routing.FORWARD);
        fleet.stage.runFor(10);
        return fleet.host(1).drain(Duration.ofSeconds(20));
    }
}
