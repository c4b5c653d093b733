package io.flotilla.fleet.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.flotilla.ClusterId;
import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.ProblemKind;
import io.flotilla.Problems;
import io.flotilla.RepairPlan;
import io.flotilla.StoppedHost;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.model.Membership;
import io.flotilla.sim.Stage;
import io.flotilla.testkit.CounterMachine;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A group that has lost its majority continues from one host's data, and a member that returns does no harm. */
class RepairTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(8);

    private final Stage stage = new Stage(4, 3, EngineConfig.DEFAULT.withApplyWithStep(true));
    private final Fleet sim = Fleet.on(stage, 2);

    /** Three members have five commands, the first of them in snapshots alone, and all have stopped. */
    private void stopped() {
        sim.startAll();
        sim.awaitReady();
        for (int i = 0; i < 5; i++) {
            sim.await(sim.propose(1, 1, "before " + i));
            if (i == 2) {
                stage.runFor(1_000);
                var unused = sim.host(1).snapshot(1, TIMEOUT);
            }
        }
        assertThat(stage.runUntil(() -> sim.host(1).info(1).firstIndex() > 1, 10_000))
                .isTrue();
        for (String host : List.of("h1", "h2", "h3")) {
            stage.crash(host);
        }
    }

    private void repair(String host) {
        try (StoppedHost stopped = stage.stopped(host)) {
            stopped.plans().forEach(stopped::repair);
        }
    }

    private NodeHost restart(long host) {
        return sim.startHost(host, CounterMachine.factory());
    }

    @Test
    void lastHostIsRepairedAndOthersRejoin() {
        stopped();
        stage.wipe("h2");
        stage.wipe("h3");
        repair("h1");
        NodeHost first = restart(1);
        sim.await(first.ready(1, TIMEOUT));
        assertThat(sim.await(sim.propose(1, 1, "alone")).value()).isEqualTo(6);
        assertThat(first.info(1).membership().voters().values()).containsExactly("h1");
        for (String host : List.of("h2", "h4")) {
            stage.start(host).startReplica(GroupConfig.joining(1), CounterMachine.factory());
            stage.runFor(1_000); // its new store is met
            sim.await(first.addMember(1, host, host + ":1", TIMEOUT));
        }
        stage.crash("h1");
        stage.runFor(3_000);
        assertThat(sim.await(sim.propose(4, 1, "without the first")).value()).isEqualTo(7);
        restart(1);
        sim.await(stage.host("h1").ready(1, TIMEOUT));
        assertThat(sim.await(stage.host("h1").read(1, "count", TIMEOUT))).isEqualTo(7L);
    }

    @Test
    void hostRejoinsAfterItsReplicaOfAnEarlierGenerationIsDiscarded() {
        stopped();
        repair("h1", 1);
        discard("h2");
        restart(1);
        join(2, 1);
        stage.crash("h1");
        stage.crash("h2");

        repair("h3", 2);
        discard("h2");
        stage.wipe("h1");
        restart(3);

        join(2, 3);
    }

    private void repair(String host, int generation) {
        ClusterId cluster = new ClusterId("0".repeat(16), generation, "1".repeat(16));
        try (StoppedHost stopped = stage.stopped(host)) {
            stopped.plans().forEach(plan -> stopped.parts().repairs().repair(plan, cluster.generation()));
        }
    }

    private void discard(String host) {
        try (StoppedHost stopped = stage.stopped(host)) {
            stopped.discard(1);
        }
    }

    private void join(long host, long leader) {
        stage.start("h" + host).startReplica(GroupConfig.joining(1), CounterMachine.factory());
        sim.await(sim.host(leader).ready(1, TIMEOUT));
        sim.await(sim.host(leader).addMember(1, "h" + host, "h" + host + ":1", TIMEOUT));
        assertThat(sim.await(sim.host(host).read(1, "count", TIMEOUT))).isEqualTo(5L);
    }

    @Test
    void returningMembersAreDisabledAndKeepTheirLogs() {
        stopped();
        repair("h1");
        NodeHost second = restart(2);
        NodeHost third = restart(3);
        sim.await(second.ready(1, TIMEOUT)); // a majority of the former members
        sim.await(sim.propose(2, 1, "in another history"));
        NodeHost first = restart(1);
        sim.await(first.ready(1, TIMEOUT));
        for (NodeHost old : List.of(second, third)) {
            assertThat(stage.runUntil(() -> old.info(1).role().equals("quarantined"), 10_000))
                    .as(old.status())
                    .isTrue();
            assertThat(old.health()).matches(found -> Problems.names(found, ProblemKind.QUARANTINED, 1));
        }
        assertThat(sim.await(sim.propose(1, 1, "in the new one")).value()).isEqualTo(6);
        stage.runFor(500); // the notes are durable
        stage.crash("h2");
        NodeHost again = restart(2);
        assertThat(stage.runUntil(() -> again.info(1).role().equals("quarantined"), 1_000))
                .isTrue();
        stage.crash("h2");
        try (StoppedHost stopped = stage.stopped("h2")) {
            assertThat(stopped.plan(1).lastIndex()).isGreaterThan(6);
            assertThat(stopped.plan(1).obstacle()).contains("quarantined");
            stopped.discard(1);
            assertThatExceptionOfType(FlotillaException.UnknownGroup.class).isThrownBy(() -> stopped.plan(1));
        }
        stage.start("h2").startReplica(GroupConfig.joining(1), CounterMachine.factory());
        Membership now = sim.await(first.addMember(1, "h2", "", TIMEOUT));
        assertThat(now.voters().values()).containsExactly("h1", "h2");
        assertThat(now.voters().lastKey())
                .as("ids of lost members are passed over")
                .isGreaterThan(1000);
        assertThat(sim.await(stage.host("h2").read(1, "count", TIMEOUT))).isEqualTo(6L);
    }

    @Test
    void repairCountIsKnownAsSoonAsTheReplicaIsStarted() {
        stopped();
        repair("h1");
        assertThat(restart(1).leader(2).repairCount()).isEqualTo(1);
    }

    @Test
    void quarantinedReplicaKeepsItsRepairCountAcrossARestart() {
        stopped();
        repair("h1");
        NodeHost first = restart(1);
        stage.start("h4").startReplica(GroupConfig.joining(1), CounterMachine.factory());
        sim.await(first.addMember(1, "h4", "", TIMEOUT));
        stage.runFor(1_000);
        List.of("h1", "h4").forEach(stage::crash);
        repair("h4");
        stage.start("h4").startReplica(GroupConfig.joining(1), CounterMachine.factory());
        for (int run = 1; run <= 2; run++) {
            NodeHost former = restart(1);
            stage.runFor(10_000);
            assertThat(former.info(1).role()).isEqualTo("quarantined");
            assertThat(former.leader(1).repairCount()).as("run %d", run).isEqualTo(1);
            stage.crash("h1");
        }
    }

    @Test
    void hostWithoutAReplicaGetsTheRepairCountFromTheLeader() {
        stopped();
        repair("h1");
        restart(1);
        NodeHost other = stage.start("h4");
        stage.runFor(1_000);
        assertThatExceptionOfType(FlotillaException.UnknownGroup.class).isThrownBy(() -> other.leader(1));
        assertThat(sim.await(other.groups().findLeader(1, TIMEOUT)).repairCount())
                .isEqualTo(1);
    }

    @Test
    void repairDropsAPendingMembershipChange() {
        sim.startAll();
        sim.awaitReady();
        sim.failure(sim.host(1).addMember(1, "h4", "h4:1", Duration.ofSeconds(1)));
        stage.runFor(1_000);
        for (String host : List.of("h1", "h2", "h3")) {
            stage.crash(host);
        }
        try (StoppedHost stopped = stage.stopped("h2")) {
            assertThat(stopped.plan(1).before().all().values()).containsExactly("h1", "h2", "h3", "h4");
        }
        repair("h2");
        NodeHost second = restart(2);
        sim.await(second.ready(1, TIMEOUT));
        assertThat(second.info(1).membership().all().values()).containsExactly("h2");
        assertThat(second.info(1).membership().isChanging()).isFalse();
    }

    @Test
    void twoHostsThatWereRepairedByMistakeKeepApart() {
        stopped();
        repair("h1");
        repair("h2");
        NodeHost first = restart(1);
        NodeHost second = restart(2);
        sim.await(first.ready(1, TIMEOUT));
        sim.await(second.ready(1, TIMEOUT));
        for (int i = 0; i < 3; i++) {
            sim.await(sim.propose(1, 1, "here"));
        }
        assertThat(sim.failure(first.addMember(1, "h2", "h2:1", Duration.ofSeconds(2))))
                .hasMessageContaining("host h2 is learner with target role voter");
        restart(3);
        assertThat(stage.runUntil(() -> sim.host(3).info(1).role().equals("quarantined"), 10_000))
                .isTrue();
        assertThat(sim.await(first.read(1, "count", TIMEOUT))).isEqualTo(8L);
        assertThat(sim.await(second.read(1, "count", TIMEOUT))).isEqualTo(5L);
    }

    @Test
    void planNamesTheNewestLogAndChangesNothing() {
        sim.startAll();
        sim.awaitReady();
        long behind = sim.leaderOf(1, 1) % 3 + 1;
        stage.crash("h" + behind);
        long other = behind % 3 + 1;
        sim.await(sim.propose(other, 1, "the last"));
        stage.runFor(1_000);
        stage.crash("h" + other);
        try (StoppedHost newer = stage.stopped("h" + other);
                StoppedHost older = stage.stopped("h" + behind)) {
            RepairPlan plan = newer.plan(1);
            RepairPlan old = older.plan(1);
            assertThat(plan.isNewerThan(old.lastTerm(), old.lastIndex())).isTrue();
            assertThat(old.isNewerThan(plan.lastTerm(), plan.lastIndex())).isFalse();
            assertThat(plan.toString())
                    .contains("group 1: last entry has term")
                    .contains("current members [h1, h2, h3], after repair [h" + other + "]; the repair loses");
            assertThat(newer.plans()).containsExactly(plan, newer.plan(2));
        }
        NodeHost again = restart(other);
        assertThat(again.info(1).membership().voters()).hasSize(3);
    }

    @Test
    void invalidRepairIsRejectedWithAReason() {
        stopped();
        try (StoppedHost host = stage.stopped("h1")) {
            assertThatExceptionOfType(FlotillaException.UnknownGroup.class).isThrownBy(() -> host.plan(9));
            RepairPlan plan = host.plan(1);
            host.repair(plan);
            assertThatExceptionOfType(FlotillaException.InvalidRequest.class)
                    .isThrownBy(() -> host.repair(plan))
                    .withMessageContaining("nothing was repaired");
            assertThatExceptionOfType(FlotillaException.InvalidRequest.class)
                    .isThrownBy(() -> host.repair(host.plan(1)))
                    .withMessageContaining("already its only member");
            host.close();
            assertThatExceptionOfType(FlotillaException.Stopped.class).isThrownBy(() -> host.plan(1));
        }
        assertThatExceptionOfType(FlotillaException.BadDirectory.class)
                .isThrownBy(() -> stage.start("h1", "sim", "h2"))
                .withMessageContaining("belongs to host");
    }
}
