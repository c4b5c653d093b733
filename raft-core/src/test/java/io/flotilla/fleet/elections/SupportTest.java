package io.flotilla.fleet.elections;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static io.flotilla.statemachine.StateMachineKind.IN_MEMORY;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.LeaderInfo;
import io.flotilla.ReplicaRole;
import io.flotilla.Routing;
import io.flotilla.fleet.Fleet;
import io.flotilla.model.MemberSpec;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Group 1 on h1 to h3, led by h1. It is awake, and relies on pulses in place of heartbeats. */
@Tag("slow")
class SupportTest {
    private final Fleet fleet = new Fleet(IN_MEMORY).create(1, 3);

    @BeforeEach
    void agree() {
        fleet.stage.runFor(1_000);
        fleet.write(1);
        fleet.stage.runFor(100);
    }

    private boolean hasNewLeader() {
        return fleet.host(2).leader(1).replicaId() > 1;
    }

    private boolean leads(int host) {
        return fleet.host(host).info(1).replicaRole() == ReplicaRole.LEADER;
    }

    /** The loss is too short for the pulses to time out, and no connection breaks. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void lostAppendOrAcknowledgementIsRepeated(boolean append) {
        LeaderInfo leader = fleet.host(2).leader(1);
        List.of("h2", "h3").forEach(other -> fleet.stage.setLoss(append ? "h1" : other, append ? other : "h1", 100));
        CompletableFuture<?> write = fleet.host(1).propose(1, COMMAND, TIMEOUT, Routing.FORWARD);
        fleet.stage.runFor(20);
        fleet.stage.heal();

        assertThat(fleet.stage.runUntil(write::isDone, 600)).isTrue();
        assertThat(write).isCompleted();
        assertThat(fleet.host(2).leader(1)).isEqualTo(leader);
    }

    @Test
    void quietLeaderAnnouncesTheCommitIndexAtOnce() {
        for (int i = 0; i < 20; i++) {
            fleet.stage.runFor(50);
            fleet.stage.setDelay("h2", "h1", 20);
            fleet.stage.setDelay("h3", "h1", 40);
            long index = fleet.write(1).index();
            fleet.stage.runFor(2);
            assertThat(fleet.host(2).info(1).commitIndex()).isEqualTo(index);
        }
    }

    @Test
    void lostCommitIndexIsRepeated() {
        fleet.stage.setDelay("h2", "h1", 20);
        fleet.stage.setDelay("h3", "h1", 20);
        var write = fleet.host(1).propose(1, Fleet.COMMAND, Fleet.TIMEOUT, Routing.FORWARD);
        fleet.stage.runFor(10);
        fleet.stage.setLoss("h1", "h2", 100);
        assertThat(fleet.await(write).index()).isEqualTo(fleet.host(2).info(1).lastIndex());
        fleet.stage.runFor(50);
        fleet.stage.heal();
        assertThat(fleet.host(2).staleRead(1, "count")).isEqualTo(1L);

        fleet.stage.runFor(600);

        assertThat(fleet.host(2).staleRead(1, "count")).isEqualTo(2L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void leaderThatIsCutOffInOneDirectionIsReplaced(boolean outbound) {
        List.of("h2", "h3")
                .forEach(other -> fleet.stage.setLoss(outbound ? "h1" : other, outbound ? other : "h1", 100));

        assertThat(fleet.stage.runUntil(() -> hasNewLeader() && !leads(1), 5_000))
                .isTrue();
    }

    @Test
    void answerToOneHeartbeatDoesNotHideTheLossOfTheNext() {
        fleet.stage.setDelays(30);
        CompletableFuture<?> first = fleet.host(1).propose(1, COMMAND, TIMEOUT, Routing.FORWARD);
        fleet.stage.runFor(20);
        CompletableFuture<?> second = fleet.host(1).propose(1, COMMAND, TIMEOUT, Routing.FORWARD);
        fleet.await(first);
        fleet.stage.runFor(10);
        fleet.stage.setLoss("h1", "h2", 100);
        fleet.await(second);
        fleet.stage.runFor(10);
        fleet.stage.heal();

        assertThat(fleet.await(fleet.host(2).read(1, "count", Duration.ofSeconds(1))))
                .isEqualTo(3L);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 100})
    void learnerThatMissesItsRemovalDuringAnotherOfferDoesNotKeepRelying(int afterRestartMs) {
        fleet.await(fleet.host(1).groups().setMember(1, "h4", MemberSpec.learner(""), TIMEOUT));
        fleet.stage.runFor(1_500);
        fleet.write(1);
        fleet.stage.runFor(100);
        fleet.stage.setDelay("h2", "h1", 150);
        fleet.stage.setDelay("h3", "h1", 150);
        fleet.await(fleet.host(3).groups().stopReplica(1));
        fleet.host(3).startReplica(1, fleet.disk("h3", 1).factory());
        fleet.stage.runFor(afterRestartMs);
        fleet.stage.setLoss("h1", "h4", 100);
        fleet.await(fleet.host(1).groups().removeMember(1, "h4", TIMEOUT));
        fleet.stage.runFor(10);
        fleet.stage.heal();

        fleet.until(() -> fleet.host(4).groups().recorded().isEmpty());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 30, 60})
    void laggingLearnerIsNotPromoted(int phaseMs) {
        fleet.await(fleet.host(1).groups().setMember(1, "h4", MemberSpec.learner(""), TIMEOUT));
        fleet.stage.runFor(1_500 + phaseMs);
        for (int i = 0; i < 1_000; i++) {
            fleet.stage.setDelay("h1", "h4", Math.min(i, 700));
            writeAndWait();
        }

        CompletableFuture<?> promotion = fleet.host(1).addMember(1, "h4", "", TIMEOUT);
        IntStream.range(0, 300).forEach(i -> writeAndWait());

        assertThat(promotion).isNotDone();
    }

    private void writeAndWait() {
        var unused = fleet.host(1).propose(1, COMMAND, TIMEOUT, Routing.FORWARD);
        fleet.stage.runFor(10);
    }

    @Test
    void stoppedLeaderOnALiveHostIsReplaced() {
        fleet.await(fleet.host(1).groups().stopReplica(1));

        assertThat(fleet.stage.runUntil(this::hasNewLeader, 2_100)).isTrue();
    }

    @Test
    void onlyTheGroupsOfAHungWorkerChangeTheirLeader() {
        LongStream.rangeClosed(2, 12).forEach(group -> fleet.create(group, 3));
        fleet.stage.runFor(1_000);
        fleet.stage.hang("h1", "step-1");

        fleet.stage.runFor(8_000);

        List<Long> leaders = LongStream.rangeClosed(1, 12)
                .mapToObj(group -> fleet.host(2).leader(group).replicaId())
                .toList();
        assertThat(leaders).doesNotContain(0L).contains(1L).containsAnyOf(2L, 3L);
        LongStream.rangeClosed(1, 12)
                .forEach(group -> fleet.await(fleet.host(2).propose(group, COMMAND, TIMEOUT, Routing.FORWARD)));
    }

    @Test
    void leaderServesReadsWhileEveryStoreIsStalled() {
        IntStream.rangeClosed(1, 3).forEach(host -> fleet.stage.hangStore("h" + host, true));
        var unused = fleet.host(1).propose(1, COMMAND, TIMEOUT, Routing.FORWARD);
        fleet.stage.runFor(4_500);

        assertThat(fleet.await(fleet.host(1).read(1, "count", TIMEOUT))).isEqualTo(1L);
    }
}
