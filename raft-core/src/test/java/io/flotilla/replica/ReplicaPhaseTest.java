package io.flotilla.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

final class ReplicaPhaseTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "ABSENT OPENING STARTING AWAITING_MEMBERS CHECKING RUNNING STOPPING STOPPED OPENING STARTING RUNNING",
                "ABSENT AWAITING_INVITATION OPENING STARTING RUNNING INSTALLING STARTING RUNNING",
                "RUNNING FAILED QUARANTINED STOPPING STOPPED STOPPING ABSENT AWAITING_INVITATION",
                "STOPPED OPENING STARTING QUARANTINED STOPPING STOPPED OPENING STOPPED",
                "RUNNING AWAITING_UPGRADE REMOVED STOPPING ABSENT"
            })
    void lifeOfAReplicaIsAllowed(String life) {
        List<ReplicaPhase> phases =
                Arrays.stream(life.split(" ")).map(ReplicaPhase::valueOf).toList();
        for (int i = 1; i < phases.size(); i++) {
            assertThat(predecessorsOf(phases.get(i))).contains(phases.get(i - 1));
        }
    }

    @Test
    void replicaRunsOnlyAfterAStart() {
        assertThat(predecessorsOf(ReplicaPhase.RUNNING))
                .containsExactly(ReplicaPhase.STARTING, ReplicaPhase.AWAITING_MEMBERS, ReplicaPhase.CHECKING);
        assertThat(predecessorsOf(ReplicaPhase.STARTING))
                .containsExactly(ReplicaPhase.OPENING, ReplicaPhase.INSTALLING);
    }

    @Test
    void disabledReplicaInstallsNoSnapshot() {
        assertThat(predecessorsOf(ReplicaPhase.INSTALLING))
                .doesNotContain(ReplicaPhase.FAILED, ReplicaPhase.QUARANTINED, ReplicaPhase.REMOVED);
    }

    @Test
    void stateMachineOpensOnlyAfterItsPredecessorIsReleased() {
        assertThat(predecessorsOf(ReplicaPhase.OPENING))
                .containsExactly(ReplicaPhase.ABSENT, ReplicaPhase.STOPPED, ReplicaPhase.AWAITING_INVITATION);
        assertThat(predecessorsOf(ReplicaPhase.STOPPED)).containsExactly(ReplicaPhase.OPENING, ReplicaPhase.STOPPING);
        assertThat(predecessorsOf(ReplicaPhase.ABSENT)).containsExactly(ReplicaPhase.OPENING, ReplicaPhase.STOPPING);
    }

    @ParameterizedTest
    @EnumSource
    void everyPhaseIsReachedAndCanBeStopped(ReplicaPhase phase) {
        assertThat(predecessorsOf(phase)).isNotEmpty();
        assertThat(phase.mayBecome(ReplicaPhase.STOPPING)).isTrue();
    }

    private static Set<ReplicaPhase> predecessorsOf(ReplicaPhase phase) {
        Set<ReplicaPhase> all = EnumSet.allOf(ReplicaPhase.class);
        all.removeIf(before -> before == phase || !before.mayBecome(phase));
        return all;
    }
}
