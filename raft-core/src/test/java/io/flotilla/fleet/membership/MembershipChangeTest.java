package io.flotilla.fleet.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.ProblemKind;
import io.flotilla.Problems;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.CatchUpScenario;
import io.flotilla.fleet.Fleet;
import io.flotilla.model.MemberSpec;
import io.flotilla.model.Membership;
import io.flotilla.sim.Stage;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.testkit.CounterMachine;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Hosts come, go and are replaced while their group goes on. */
class MembershipChangeTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(8);

    private final Stage stage = new Stage(5, 3, EngineConfig.DEFAULT.withApplyWithStep(true));
    private final Fleet sim = Fleet.on(stage, 1);

    private void started() {
        sim.startAll();
        sim.awaitReady();
        for (int i = 0; i < 5; i++) {
            sim.await(sim.propose(1, 1, "before " + i));
        }
    }

    private NodeHost join(long host) {
        NodeHost joining = stage.start("h" + host);
        joining.startReplica(GroupConfig.joining(1), CounterMachine.factory());
        return joining;
    }

    @Test
    void aHostThatJoinsHasEverythingAndVotes() {
        started();
        NodeHost fourth = join(4);
        CompletableFuture<?> ready = fourth.ready(1, TIMEOUT);
        assertThat(fourth.health()).matches(found -> Problems.names(found, ProblemKind.JOIN_PENDING, 1));
        Membership now = sim.await(sim.host(2).addMember(1, "h4", "h4:1", TIMEOUT));
        assertThat(now.voters().values()).containsExactly("h1", "h2", "h3", "h4");
        sim.await(ready);
        assertThat(fourth.info(1).membership()).isEqualTo(now);
        assertThat(sim.await(fourth.read(1, "count", TIMEOUT))).isEqualTo(5L);
        assertThat(sim.await(sim.propose(4, 1, "by the fourth")).value()).isEqualTo(6);
    }

    @Test
    void repeatedChangeIsIdempotent() {
        started();
        CompletableFuture<Membership> early = sim.host(1).addMember(1, "h4", "h4:1", Duration.ofSeconds(2));
        assertThat(sim.failure(early))
                .isInstanceOf(FlotillaException.DeadlineExceeded.class)
                .hasMessageContaining("host h4 is learner with target role voter");
        assertThat(sim.await(sim.propose(1, 1, "a silent learner blocks nothing"))
                        .value())
                .isEqualTo(6);
        join(4);
        Membership now = sim.await(sim.host(1).addMember(1, "h4", "h4:1", TIMEOUT));
        assertThat(sim.await(sim.host(3).addMember(1, "h4", "h4:1", TIMEOUT))).isEqualTo(now);
    }

    @Test
    void aRemovedLeaderHandsOverAndNeverComesBack() {
        started();
        long leader = sim.leaderOf(1, 1);
        NodeHost host = sim.host(leader);
        sim.await(sim.host(leader % 3 + 1).groups().removeMember(1, "h" + leader, TIMEOUT));
        assertThat(stage.runUntil(() -> host.info(1).role().equals("removed"), 5_000))
                .as(host.status())
                .isTrue();
        sim.await(host.groups().stopReplica(1));
        assertThat(sim.await(sim.propose(leader % 3 + 1, 1, "without it")).value())
                .isEqualTo(6);
        assertThatExceptionOfType(FlotillaException.InvalidRequest.class)
                .isThrownBy(() ->
                        host.startReplica(GroupConfig.founding(1, leader, Fleet.MEMBERS), CounterMachine.factory()))
                .withMessageContaining("removed");
        host.startReplica(GroupConfig.joining(1), CounterMachine.factory());
        Membership now = sim.await(sim.host(leader % 3 + 1).addMember(1, "h" + leader, "", TIMEOUT));
        assertThat(now.voters()).containsKey(4L).doesNotContainKey(leader);
        assertThat(sim.await(host.read(1, "count", TIMEOUT))).isEqualTo(6L);
        stage.crash("h" + leader);
        NodeHost again = stage.start("h" + leader);
        again.startReplica(1, CounterMachine.factory());
        sim.await(again.ready(1, TIMEOUT));
        assertThat(sim.await(again.read(1, "count", TIMEOUT)))
                .as("the log of the former replica alone was deleted")
                .isEqualTo(6L);
    }

    /** Its log is deleted at once, and behind everything that it still writes. */
    @Test
    void aReplicaThatIsRemovedWhileItIsSavedLeavesNothingAndMayComeBackAtOnce() {
        CatchUpScenario late = new CatchUpScenario(StateMachineKind.CONCURRENT, 10).started();
        late.await(() -> late.leader() != 0);
        long leader = late.leader();
        long leaving = leader % 3 + 1;
        NodeHost host = late.host(leaving);
        late.awaitCaughtUp(leaving);
        late.stage.hang("h" + leaving, "snapshot-0", "snapshot-1");
        CompletableFuture<?> saved = host.snapshot(1, Fleet.LONG);
        late.propose(leader, 1);
        late.sim.await(late.host(leader).groups().removeMember(1, "h" + leaving, Fleet.LONG));
        late.await(() -> late.info(leaving).role().equals("removed"));
        late.stage.hang("h" + leaving);
        late.sim.await(host.groups().stopReplica(1));
        assertThat(saved).isCompletedExceptionally();
        host.startReplica(GroupConfig.joining(1), late.machine(leaving).factory());
        late.stage.runFor(1_000);
        assertThat(late.stage.snapshots("h" + leaving).names()).isEmpty();
        late.sim.await(late.host(leader).addMember(1, "h" + leaving, "", Fleet.LONG));
        late.awaitCaughtUp(leaving);
        late.stage.crash("h" + leaving);
        late.machine(leaving).crash();
        late.stage.start("h" + leaving).startReplica(1, late.machine(leaving).factory());
        late.awaitCaughtUp(leaving);
    }

    @Test
    void aHostThatWasAwayLearnsThatItWasRemoved() {
        started();
        long away = sim.leaderOf(1, 1) % 3 + 1;
        stage.crash("h" + away);
        sim.await(sim.host(away % 3 + 1).groups().removeMember(1, "h" + away, TIMEOUT));
        NodeHost back = sim.startHost(away, CounterMachine.factory());
        assertThat(stage.runUntil(() -> back.info(1).role().equals("removed"), 10_000))
                .as(back.status())
                .isTrue();
        stage.runFor(500); // the note of it is durable
        stage.crash("h" + away);
        NodeHost again = stage.start("h" + away);
        assertThatExceptionOfType(FlotillaException.InvalidRequest.class)
                .isThrownBy(() -> again.startReplica(1, CounterMachine.factory()))
                .withMessageContaining("never started");
    }

    @Test
    void addingAWipedHostAgainReplacesItsReplica() {
        started();
        long lost = sim.leaderOf(1, 1) % 3 + 1;
        long other = lost % 3 + 1;
        stage.crash("h" + lost);
        stage.wipe("h" + lost);
        NodeHost back = join(lost);
        stage.runFor(1_000);
        Membership now = sim.await(sim.host(other).addMember(1, "h" + lost, "", TIMEOUT));
        assertThat(now.voters()).containsKey(4L).doesNotContainKey(lost);
        assertThat(sim.await(back.read(1, "count", TIMEOUT))).isEqualTo(5L);
    }

    /** It knows that host's first store, which is gone. */
    @Test
    void leaderWithAReplacedDiskAddsAMember() {
        started();
        NodeHost fourth = stage.start("h4");
        stage.runFor(1_000); // it has met the founders
        stage.crash("h1");
        stage.wipe("h1");
        NodeHost replaced = join(1);
        stage.runFor(1_000);
        sim.await(sim.host(2).addMember(1, "h1", "", TIMEOUT));
        sim.await(replaced.ready(1, TIMEOUT));
        sim.await(sim.host(2).transferLeadership(1, 4, TIMEOUT));
        fourth.startReplica(GroupConfig.joining(1), CounterMachine.factory());
        sim.await(sim.host(2).addMember(1, "h4", "", TIMEOUT));
        assertThat(sim.await(fourth.read(1, "count", TIMEOUT))).isEqualTo(5L);
    }

    /** Those that it asks are gone, and their hosts hold others. */
    @Test
    void hostNoticesItsRemovalAfterAllKnownMembersLeft() {
        started();
        stage.crash("h1");
        sim.await(sim.host(2).groups().removeMember(1, "h1", TIMEOUT));
        for (long host = 2; host <= 3; host++) {
            long other = 5 - host;
            NodeHost leaving = sim.host(host);
            sim.await(sim.host(other).groups().removeMember(1, "h" + host, TIMEOUT));
            assertThat(stage.runUntil(() -> leaving.info(1).role().equals("removed"), 5_000))
                    .as(leaving.status())
                    .isTrue();
            sim.await(leaving.groups().stopReplica(1));
            leaving.startReplica(GroupConfig.joining(1), CounterMachine.factory());
            sim.await(sim.host(other).addMember(1, "h" + host, "", TIMEOUT));
        }
        NodeHost back = sim.startHost(1, CounterMachine.factory());
        assertThat(stage.runUntil(() -> back.info(1).role().equals("removed"), 10_000))
                .as(back.status())
                .isTrue();
    }

    /** The members that it knows are gone, and their hosts have no replica of the group. */
    @Test
    void aHostWhoseWholeGroupMovedAwayLearnsThatItWasRemoved() {
        started();
        stage.crash("h1");
        join(4);
        join(5);
        Map<String, MemberSpec> target = Map.of("h4", MemberSpec.voter(""), "h5", MemberSpec.voter(""));
        sim.await(sim.host(2).reconfigure(1, target, TIMEOUT));
        for (long host = 2; host <= 3; host++) {
            NodeHost leaving = sim.host(host);
            assertThat(stage.runUntil(() -> leaving.info(1).role().equals("removed"), 5_000))
                    .as(leaving.status())
                    .isTrue();
            sim.await(leaving.groups().stopReplica(1));
        }
        NodeHost back = sim.startHost(1, CounterMachine.factory());
        assertThat(stage.runUntil(() -> back.info(1).role().equals("removed"), 20_000))
                .as(back.status())
                .isTrue();
    }

    /**
     * The wiped member has lost entries that it acknowledged. The candidate, an initial member, has never completed a
     * handshake with it, and so takes any store incarnation for the first.
     */
    @Test
    void wipedMemberDoesNotVote() {
        started();
        long leader = sim.leaderOf(1, 1);
        long other = leader % 3 + 1;
        join(4);
        stage.partition(List.of("h" + other), List.of("h4"));
        Map<String, MemberSpec> target = new TreeMap<>();
        List.of("h" + leader, "h" + other, "h4").forEach(host -> target.put(host, MemberSpec.voter(host + ":1")));
        sim.await(sim.host(leader).reconfigure(1, target, TIMEOUT));
        stage.crash("h" + (other % 3 + 1));
        stage.crash("h" + other);
        assertThat(sim.await(sim.propose(leader, 1, "known to the leader and the fourth"))
                        .value())
                .isEqualTo(6);
        stage.crash("h" + leader);
        stage.crash("h4");
        stage.wipe("h4");
        stage.heal();
        sim.startHost(other, CounterMachine.factory());
        join(4);
        stage.runFor(10_000);
        assertThat(sim.host(other).leader(1).isKnown()).isFalse();
        sim.startHost(leader, CounterMachine.factory());
        sim.await(sim.host(other).ready(1, TIMEOUT));
        assertThat(sim.await(sim.host(other).read(1, "count", TIMEOUT))).isEqualTo(6L);
    }

    /** Their start scripts still list the initial members, the third of which has been down the whole time. */
    @Test
    void removedAndWipedInitialMembersBootstrapNoSecondGroup() {
        started();
        join(4);
        join(5);
        Map<String, MemberSpec> target = new TreeMap<>();
        List.of("h3", "h4", "h5").forEach(host -> target.put(host, MemberSpec.voter(host + ":1")));
        sim.await(sim.host(3).reconfigure(1, target, TIMEOUT));
        for (long host = 1; host <= 2; host++) {
            stage.crash("h" + host);
            stage.wipe("h" + host);
        }
        stage.crash("h3");
        sim.startHost(1, CounterMachine.factory());
        sim.startHost(2, CounterMachine.factory());
        stage.runFor(5_000);
        sim.startHost(3, CounterMachine.factory());
        stage.runFor(5_000);
        for (long host = 1; host <= 2; host++) {
            assertThat(sim.host(host).leader(1).isKnown()).isFalse();
            assertThat(sim.localCount(host, 1)).isEqualTo(0L);
        }
        assertThat(sim.await(sim.propose(3, 1, "in the only group")).value()).isEqualTo(6);
    }

    @Test
    void severalHostsAreExchangedAtOnceAndAllRestart() {
        started();
        join(4);
        join(5);
        Map<String, MemberSpec> target = new TreeMap<>();
        for (String host : new String[] {"h3", "h4", "h5"}) {
            target.put(host, MemberSpec.voter(host + ":1"));
        }
        sim.await(sim.host(3).reconfigure(1, target, TIMEOUT));
        sim.await(sim.propose(4, 1, "by new members"));
        for (String host : target.keySet()) {
            stage.crash(host);
        }
        for (String host : target.keySet()) {
            stage.start(host).startReplica(1, CounterMachine.factory());
        }
        sim.await(stage.host("h5").ready(1, TIMEOUT));
        assertThat(sim.await(stage.host("h5").read(1, "count", TIMEOUT))).isEqualTo(6L);
        assertThat(stage.host("h5").info(1).membership().voters().values()).containsExactly("h3", "h4", "h5");
    }

    @Test
    void invalidChangesAreRejectedWithAReason() {
        started();
        assertThat(sim.failure(sim.host(1).reconfigure(1, Map.of("h1", MemberSpec.learner("")), TIMEOUT)))
                .isInstanceOf(FlotillaException.InvalidRequest.class)
                .hasMessageContaining("at least one voter");
        assertThat(sim.failure(sim.host(1).groups().removeMember(1, "h9", TIMEOUT)))
                .isInstanceOf(FlotillaException.InvalidRequest.class)
                .hasMessageContaining("has no member");
    }
}
