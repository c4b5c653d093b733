package io.flotilla.fleet.elections;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.SHORT;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.LeaderInfo;
import io.flotilla.Outcome;
import io.flotilla.ProblemKind;
import io.flotilla.ProposalResult;
import io.flotilla.ReplicaRole;
import io.flotilla.Routing;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.testkit.CounterMachine;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Group 1 on h1 to h3, led by h1. Several cases are hibernation bugs that other Raft implementations have had. */
@Tag("long")
@Tag("virtual")
class HibernationTest {
    private final Fleet fleet = new Fleet(StateMachineKind.ON_DISK).create(1, 3);

    private long counter(int host, String name) {
        return fleet.host(host).info().counters().getOrDefault(name, -1L);
    }

    private void awaitAsleep(int... hosts) {
        fleet.stage.runFor(1_100); // the counter is published once a second
        fleet.until(() -> Arrays.stream(hosts)
                .allMatch(host -> counter(host, "replicas_asleep")
                        == fleet.host(host).groups().recorded().size()));
    }

    private boolean hasNewLeader() {
        return fleet.host(2).leader(1).replicaId() > 1;
    }

    @BeforeEach
    void writeAndFallAsleep() {
        fleet.write(1);
        awaitAsleep(1, 2, 3);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 4})
    void sleepingGroupIsCompactedHealthyAndWakesWithoutAnElection(int caller) {
        LeaderInfo leader = fleet.host(2).leader(1);
        fleet.stage.runFor(60_000);
        assertThat(fleet.host(2).health().ready()).isTrue();
        assertThat(fleet.host(2).info(1).firstIndex())
                .isGreaterThan(fleet.host(2).info(1).lastIndex());

        assertThat(fleet.await(fleet.host(caller).propose(1, COMMAND, Duration.ofMillis(20), Routing.FORWARD))
                        .value())
                .isEqualTo(2);

        awaitAsleep(1, 2, 3);
        assertThat(fleet.host(2).leader(1)).isEqualTo(leader);
    }

    @Test
    void idleLeaderWhoseLogReadsHangHandsOverSoThatAFollowerCatchesUp() {
        Fleet fleet = new Fleet(StateMachineKind.IN_MEMORY).create(1, 3);
        fleet.crash(3);
        long index = fleet.write(1).index();
        fleet.stage.runFor(10_000);
        fleet.stage.hang("h1", "log-reader");
        fleet.start(3);

        fleet.until(() -> fleet.host(3).info(1).appliedIndex() >= index);
        assertThat(fleet.host(1).health().problemsOf(ProblemKind.LOG_STORE_STALLED))
                .isNotEmpty();
    }

    @Test
    void replicaThatHasSentASnapshotSleepsAgain() {
        fleet.compact(1, 2, 3);
        fleet.await(fleet.host(1).addMember(1, "h4", "", TIMEOUT));
        fleet.write(1);
        fleet.stage.runFor(30_000);

        awaitAsleep(1, 2, 3, 4);
    }

    @Test
    void idleGroupRetriesAFailedSnapshot() {
        Map<Long, String> members = Map.of(1L, "h1", 2L, "h2", 3L, "h3");
        for (int host = 1; host <= 3; host++) {
            fleet.host(host)
                    .startReplica(
                            GroupConfig.founding(2, host, members).withSnapshotAfter(20, 1 << 20),
                            CounterMachine.factory());
        }
        fleet.stage.snapshots("h2").setFull(true);
        IntStream.range(0, 50).forEach(i -> fleet.await(fleet.host(1).propose(2, COMMAND, TIMEOUT, Routing.FORWARD)));
        fleet.stage.runFor(5_000);
        assertThat(fleet.host(2).info(2).firstIndex()).isEqualTo(1);

        fleet.stage.snapshots("h2").setFull(false);

        fleet.until(() -> fleet.host(2).info(2).firstIndex() > 1);
    }

    @Test
    void returningMemberThatDoesNotKnowTheLeaderWakesItThroughAFollower() {
        fleet.mute(3, 4);
        fleet.mute(3, 2);
        fleet.mute(3, 1);
        fleet.await(fleet.host(1).addMember(1, "h4", "", TIMEOUT));
        fleet.await(fleet.host(1).transferLeadership(1, 4, TIMEOUT));
        fleet.write(4);
        awaitAsleep(1, 2, 4);
        fleet.stage.setLoss("h3", "h2", 0);
        fleet.stage.setLoss("h4", "h3", 0);

        fleet.until(() -> fleet.host(3).leader(1).replicaId() == 4);
    }

    @Test
    void isolatedSleepingLeaderServesNoReadAndStepsDown() {
        fleet.mute(1, 2);
        fleet.mute(1, 3);
        fleet.assertFails(fleet.host(1).read(1, "count", SHORT), FlotillaException.class, Outcome.NOT_APPLIED);
        fleet.stage.heal();
        awaitAsleep(1, 2, 3);

        fleet.mute(1, 2);
        fleet.mute(1, 3);
        fleet.stage.runFor(3_000);

        assertThat(fleet.host(1).info(1).replicaRole()).isNotEqualTo(ReplicaRole.LEADER);
        assertThat(hasNewLeader()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void stoppedLeaderOnALiveHostWakesItsGroup(boolean noticeIsLost) {
        if (noticeIsLost) {
            fleet.mute(1, 2);
            fleet.mute(1, 3);
        }
        fleet.await(fleet.host(1).groups().stopReplica(1));
        fleet.stage.runFor(50);
        fleet.stage.heal();

        assertThat(fleet.stage.runUntil(this::hasNewLeader, 3_000)).isTrue();
    }

    @Test
    void quarantinedLeaderWakesItsGroup() {
        fleet.disk("h1", 1).failPreparingSnapshots();
        fleet.assertFails(fleet.host(1).snapshot(1, TIMEOUT), FlotillaException.Unavailable.class, Outcome.NOT_APPLIED);

        assertThat(fleet.stage.runUntil(this::hasNewLeader, 3_000)).isTrue();
    }

    @Test
    void leaderStepsDownWhenItsFollowersStopOnLiveHosts() {
        fleet.await(fleet.host(2).groups().stopReplica(1));
        fleet.await(fleet.host(3).groups().stopReplica(1));

        assertThat(fleet.stage.runUntil(() -> !fleet.host(1).health().ready(), 3_000))
                .isTrue();
    }

    @Test
    void hostThatRestartsQuicklyWithoutItsReplicaIsNoticed() {
        fleet.crash(1);
        fleet.stage.start("h1");

        assertThat(fleet.stage.runUntil(this::hasNewLeader, 4_000)).isTrue();
    }

    @Test
    void groupSleepsWithoutADeadFollowerWhichCatchesUpOnItsReturn() {
        LeaderInfo leader = fleet.host(2).leader(1);
        fleet.crash(3);
        fleet.write(1);
        awaitAsleep(1, 2);

        fleet.start(3);

        awaitAsleep(1, 2, 3);
        assertThat(fleet.host(3).staleRead(1, "count")).isEqualTo(2L);
        assertThat(fleet.host(2).leader(1)).isEqualTo(leader);
    }

    @Test
    void followerThatMissesTheWakingMessageCatchesUp() {
        fleet.mute(1, 3);
        fleet.write(1);
        fleet.stage.runFor(300);
        fleet.stage.heal();

        fleet.until(() -> Long.valueOf(2).equals(fleet.host(3).staleRead(1, "count")));
    }

    @Test
    void followerThatSleepsThroughALeadershipTransferWakesAndCatchesUp() {
        fleet.mute(2, 3);
        fleet.stage.runFor(3_000);
        fleet.stage.setLoss("h1", "h3", 100); // shorter than the timeout of the pulses
        fleet.await(fleet.host(1).transferLeadership(1, 2, TIMEOUT));
        fleet.stage.setLoss("h1", "h3", 0);
        fleet.write(2);
        fleet.stage.runFor(20_000);
        assertThat(fleet.host(3).health().ready()).isFalse();

        fleet.stage.heal();
        fleet.until(() -> Long.valueOf(2).equals(fleet.host(3).staleRead(1, "count")));
        awaitAsleep(1, 2, 3);
    }

    @Test
    void leaderThatCannotSendCatchesUpWithItsSuccessor() {
        fleet.mute(1, 2);
        fleet.stage.runFor(10_000);
        fleet.stage.setLoss("h1", "h3", 100);
        fleet.until(this::hasNewLeader);
        fleet.write(2);
        fleet.stage.runFor(20_000);

        fleet.stage.heal();
        fleet.until(() -> Long.valueOf(2).equals(fleet.host(1).staleRead(1, "count")));
    }

    @Test
    void memberThatMissesItsRemovalDoesNotSleepOn() {
        fleet.mute(1, 3);
        fleet.await(fleet.host(1).groups().removeMember(1, "h3", TIMEOUT));
        fleet.stage.runFor(50);
        fleet.stage.heal();

        fleet.until(() -> fleet.host(3).groups().recorded().isEmpty());
    }

    @Test
    void writesThatCrossTheOfferToSleepCauseNoElection() {
        Fleet memory = new Fleet(StateMachineKind.IN_MEMORY).create(1, 3);
        memory.stage.setDelays(40);
        LeaderInfo leader = memory.host(2).leader(1);
        for (int pauseMs = 2_700; pauseMs < 3_700; pauseMs += 13) {
            memory.stage.runFor(pauseMs);
            memory.write(1 + pauseMs % 3);
        }
        assertThat(memory.host(2).leader(1)).isEqualTo(leader);
    }

    @Test
    void transferDrainAndFullRestartWorkOnASleepingGroup() {
        fleet.await(fleet.host(3).transferLeadership(1, 2, TIMEOUT));
        awaitAsleep(1, 2, 3);
        assertThat(fleet.await(fleet.host(2).drain(TIMEOUT))).isEmpty();
        long index = fleet.write(1).index();

        IntStream.rangeClosed(1, 3).forEach(fleet::restart);

        awaitAsleep(1, 2, 3);
        assertThat(fleet.host(3).info(1).appliedIndex()).isGreaterThan(index);
    }

    @Test
    void oneHostWithoutHibernationKeepsTheGroupAwake() {
        fleet.stage.configure((host, config) -> config.engine(EngineConfig.DEFAULT.withHibernation(false)));
        fleet.restart(3);

        fleet.stage.runFor(20_000);

        assertThat(counter(1, "replicas_asleep") + counter(2, "replicas_asleep"))
                .isZero();
    }

    @Test
    void electionsArePacedAndAWaitingRequestGoesFirst() {
        fleet.stage.configure((host, config) -> config.engine(EngineConfig.DEFAULT)); // the limit is per step worker
        IntStream.rangeClosed(1, 3).forEach(fleet::restart);
        int groups = 4_200;
        Map<Long, String> members = Map.of(1L, "h1", 2L, "h2", 3L, "h3");
        for (int i = 1; i <= groups; i++) {
            for (int host = 1; host <= 3; host++) {
                fleet.host(host).startReplica(GroupConfig.founding(3L * i, host, members), CounterMachine.factory());
            }
        }
        fleet.stage.runFor(10_000);
        assertThat(counter(2, "replicas_asleep")).isEqualTo(groups + 1);
        fleet.stage.setDelays(100);
        long campaigns = counter(2, "campaigns");
        fleet.crash(1);
        assertThat(fleet.stage.runUntil(() -> counter(2, "campaigns") > campaigns, 1_300))
                .isTrue();
        fleet.stage.runFor(100);
        assertThat(counter(2, "campaigns") - campaigns).isBetween(1L, 1_100L);

        List<CompletableFuture<ProposalResult>> writes = IntStream.rangeClosed(1, 20)
                .mapToObj(i -> fleet.host(2).propose(6L * i, COMMAND, Duration.ofSeconds(1), Routing.FORWARD))
                .toList();

        writes.forEach(fleet::await);
        fleet.stage.runFor(15_000);
        assertThat(fleet.host(2).health().ready()).isTrue();
        assertThat(counter(2, "replicas_asleep")).isEqualTo(groups + 1);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 250, 500, 750})
    void readsOnBothSurvivorsWaitOnlyUntilTheLeadersHostIsLost(int afterMs) {
        fleet.stage.setDelays(5);
        fleet.crash(1);
        fleet.stage.runFor(afterMs + 10);

        CompletableFuture<?> reads = CompletableFuture.allOf(
                fleet.host(2).read(1, "count", TIMEOUT), fleet.host(3).read(1, "count", TIMEOUT));

        assertThat(fleet.stage.runUntil(reads::isDone, 1_250 - afterMs)).isTrue();
        fleet.await(reads);
    }

    @Test
    void shortElectionTimeoutOnOneHostDoesNotWakeOtherGroups() {
        for (int group = 2; group < 20; group++) { // on every step worker
            fleet.host(2)
                    .startReplica(
                            GroupConfig.founding(group, 1, Map.of(1L, "h2")).withElectionTimeoutMs(250),
                            CounterMachine.factory());
        }
        awaitAsleep(1, 2, 3);
        long changes = counter(2, "leader_changes");

        assertThat(fleet.stage.runUntil(() -> counter(2, "replicas_asleep") < 19, 10_000))
                .isFalse();
        assertThat(counter(2, "leader_changes")).isEqualTo(changes);
    }
}
