package io.flotilla.fleet.failures;

import static io.flotilla.fleet.Fleet.LONG;
import static io.flotilla.statemachine.StateMachineKind.ON_DISK;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.GroupInfo;
import io.flotilla.ProblemKind;
import io.flotilla.Problems;
import io.flotilla.fleet.Fleet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** A rebuild ends with a fresh copy in its former role, or says what blocks it. */
class RebuildObstaclesTest {
    private final Fleet fleet = Fleet.blocking(ON_DISK, (host, config) -> {}).create(1, 3);

    RebuildObstaclesTest() {
        fleet.write(1);
        fleet.stage.runFor(30_000);
    }

    private CompletableFuture<?> rebuild() {
        return fleet.host(3).groups().rebuild(1, Fleet.MEDIUM);
    }

    private void assertReadyOnlyOnceRebuilt() {
        fleet.until(() -> fleet.host(3).health().ready(), 120_000);
        GroupInfo info = fleet.host(3).info(1);
        assertThat(info.replicaId()).isGreaterThan(3);
        assertThat(info.membership().voters()).containsKey(info.replicaId());
        assertThat(fleet.count(3)).isEqualTo(1L);
    }

    @Test
    void noReplicaStartsUntilTheOldStateIsDeleted() {
        fleet.cleanupFails = true;
        assertThat(fleet.failure(rebuild())).hasMessageContaining("deleteState fails");
        var unused = fleet.host(1).addMember(1, "h3", "", LONG);
        fleet.stage.runFor(10_000);
        assertThat(fleet.host(3).health()).matches(found -> Problems.names(found, ProblemKind.JOIN_FAILED, 1));
        assertThat(fleet.host(3).health()).matches(found -> Problems.names(found, ProblemKind.DELETION_FAILED, 1));
        fleet.cleanupFails = false;
        assertReadyOnlyOnceRebuilt();
    }

    @Test
    void hostWithoutConfiguredAddressesFindsItsGroupAfterARestart() {
        fleet.cleanupFails = true;
        fleet.failure(rebuild());
        fleet.crash(3);
        fleet.cleanupFails = false;
        fleet.stage.setPeerAddresses("h3", Map.of());
        fleet.stage.partition(List.of("h3"), List.of("h1", "h2", "h4"));
        fleet.start(3);
        fleet.stage.runFor(60_000);
        assertThat(fleet.host(3).addresses()).containsKeys("h1", "h2");
        fleet.stage.heal();
        assertReadyOnlyOnceRebuilt();
    }

    @Test
    void hostStaysUnreadyAcrossARestartUntilTheNewReplicaVotes() {
        fleet.stage.snapshots("h3").setFull(true);
        assertThat(fleet.failure(rebuild())).hasMessageContaining("catching up");
        fleet.restart(3);
        fleet.stage.runFor(5_000);
        assertThat(fleet.host(3).health().missingReplicas())
                .containsExactly(fleet.host(3)
                        .health()
                        .problemsOf(ProblemKind.REBUILDING)
                        .getFirst()
                        .text());
        fleet.stage.snapshots("h3").setFull(false);
        assertReadyOnlyOnceRebuilt();
    }

    @Test
    void rebuildWaitsForAnotherChange() {
        fleet.crash(4);
        fleet.failure(fleet.host(1).addMember(1, "h4", "", Fleet.SHORT));
        assertThat(fleet.failure(rebuild()))
                .hasMessageContainingAll("nothing was deleted", "another membership change");
    }

    @Test
    void waitingRemovalIsWithdrawnWhenAnotherVoterFails() {
        fleet.verifyState(2);
        fleet.stage.hangStore("h2", true);
        var unused = rebuild();
        fleet.until(() -> fleet.host(1).info(1).membership().isChanging());
        fleet.until(() -> !fleet.host(1).info(1).membership().isChanging());
        assertThat(fleet.host(1).info(1).membership().voters()).containsOnlyKeys(1L, 2L, 3L);
        fleet.stage.hangStore("h2", false);
        fleet.until(() -> fleet.host(1).info(1).membership().isChanging(), 120_000);
        assertReadyOnlyOnceRebuilt();
    }
}
