package io.flotilla.fleet.hosts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.Problems;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.fleet.HostCounter;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.LogWrite;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.internal.EntryBlockBuilder;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.sim.Stage;
import io.flotilla.sim.check.Invariant;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.RecoveredLog;
import io.flotilla.spi.WriteBatch;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.testkit.CounterMachine;
import io.flotilla.testkit.InMemoryDisk;
import io.flotilla.testkit.NoSnapshots;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongConsumer;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** A fault stays where it happened. */
public class FaultTest {
    /** Throws at a command that begins with a given byte. */
    private record Poisoned(byte poison) implements NoSnapshots.InMemory {
        @Override
        public Result update(Command command) {
            if (command.length() > 0 && command.buffer().getByte(command.offset()) == poison) {
                throw new IllegalStateException("poison at " + command.index());
            }
            return Result.of(command.index());
        }

        @Override
        public Object lookup(Object query) {
            return 0L;
        }
    }

    /** Machines that throw at a command that begins with that letter. */
    public static StateMachineFactory poisonedBy(char letter) {
        return StateMachineFactory.inMemory((group, replica) -> new Poisoned((byte) letter));
    }

    @Test
    void hostWithAStalledStoreGivesUpLeadership() {
        Fleet sim = Fleet.unstarted(33, 4, true);
        for (long replica = 1; replica <= 3; replica++) {
            sim.startHost(replica, CounterMachine.factory());
        }
        sim.awaitReady();
        long sick = sim.leaderOf(1, 1);
        long other = sick % 3 + 1;
        assertThat(leads(sim, other, sick)).isPositive();
        sim.stage.hangStore("h" + sick, true);
        List<Object> underWay = new ArrayList<>();
        for (long group = 1; group <= 4; group++) {
            underWay.add(sim.propose(other, group, "command"));
        }
        assertThat(underWay).hasSize(4);
        assertThat(sim.stage.runUntil(() -> leads(sim, other, sick) + leads(sim, other, 0) == 0, 10_000))
                .as("it hands its leaderships over")
                .isTrue();
        for (long group = 1; group <= 4; group++) {
            sim.await(sim.propose(other, group, "another"));
        }
        sim.stage.runFor(30_000);
        assertThat(leads(sim, other, sick))
                .as("groups it leads while the store hangs")
                .isZero();
        sim.stage.hangStore("h" + sick, false);
        for (long group = 1; group <= 4; group++) {
            sim.await(sim.propose(sick, group, "third"));
            sim.await(sim.host(sick).read(group, "count", Fleet.MEDIUM));
            assertThat((Long) sim.localCount(sick, group)).isGreaterThanOrEqualTo(2L);
        }
    }

    /**
     * Found by seed 1797609256033: the followers lacked entries that only the stalled store had, so none could become
     * leader.
     */
    @Test
    void leaderWithAStalledStoreStepsDownWithoutASuccessor() {
        Fleet sim = Fleet.ready(40, 1);
        if (sim.leaderOf(1, 1) != 1) {
            sim.await(sim.host(1).transferLeadership(1, 1, Fleet.MEDIUM));
        }
        sim.stage.crash("h2");
        sim.stage.crash("h3");
        var tail = sim.propose(1, 1, "durable on one host alone");
        sim.stage.runFor(100);
        assertThat(tail).as("durable, and not committed").isNotDone();
        sim.stage.crash("h1");

        sim.startHost(1, CounterMachine.factory());
        sim.startHost(2, CounterMachine.factory());
        assertThat(sim.stage.runUntil(() -> sim.leaderOf(1, 1) == 1, 10_000))
                .as("h1 leads, for its log is longer")
                .isTrue();
        sim.stage.hangStore("h1", true);
        sim.startHost(3, CounterMachine.factory());
        var asked = sim.propose(1, 1, "what its store owes an answer for");
        sim.stage.runFor(1_000);
        assertThat(asked).isNotDone();
        assertThat(sim.host(1).info(1).status()).contains("READING");
        sim.stage.runFor(15_000);
        assertThat(sim.leaderOf(1, 2))
                .as("h2 and h3 have a leader among themselves")
                .isGreaterThan(1);
        sim.await(sim.propose(2, 1, "and serve"));
    }

    /**
     * Found by seed 1797574179023: a worker trusted a stall that another had recorded earlier, and transferred away
     * leaderships it had just received.
     */
    @Test
    void hostKeepsNewLeadershipsAfterAStoreStall() {
        Fleet sim = Fleet.unstarted(39, 4, EngineConfig.DEFAULT.withWorkers(2, 1));
        sim.startAll();
        sim.awaitReady();
        sim.stage.hangStore("h1", true);
        List<Object> underWay = new ArrayList<>();
        for (long group = 1; group <= 4; group++) {
            underWay.add(sim.propose(2, group, "command"));
        }
        sim.stage.runFor(10_000);
        assertThat(underWay).hasSize(4);
        assertThat(leads(sim, 2, 1)).as("while the store hangs").isZero();
        sim.stage.hangStore("h1", false);
        for (long group = 1; group <= 4; group++) {
            sim.await(sim.host(1).transferLeadership(group, 1, Fleet.MEDIUM));
        }
        sim.stage.runFor(2_000);
        assertThat(leads(sim, 2, 1)).as("two seconds later").isEqualTo(4);
    }

    @Test
    void hostWithASlowStoreKeepsLeadership() {
        Fleet sim = Fleet.unstarted(34, 4, true);
        for (long replica = 1; replica <= 3; replica++) {
            sim.startHost(replica, CounterMachine.factory());
        }
        sim.awaitReady();
        long slow = sim.leaderOf(1, 1);
        long term = sim.host(slow).leader(1).term();
        List<Object> underWay = new ArrayList<>();
        for (int i = 0; i < 12; i++) {
            sim.stage.hangStore("h" + slow, true);
            underWay.add(sim.propose(slow, 1, "command"));
            sim.stage.runFor(4_000);
            sim.stage.hangStore("h" + slow, false);
            underWay.add(sim.propose(slow, 1, "command"));
            sim.stage.runFor(50);
        }
        assertThat(underWay).hasSize(24);
        assertThat(sim.host(slow).leader(1).replicaId()).isEqualTo(slow);
        assertThat(sim.host(slow).leader(1).term()).isEqualTo(term);
    }

    /** Nothing else wakes the worker of a follower that receives no messages. */
    @Test
    void followerCampaignsAfterItsElectionTimeout() {
        int electionMs = 250;
        for (long seed = 1; seed <= 300; seed++) {
            Stage silent = new Stage(2, seed, EngineConfig.DEFAULT.withApplyWithStep(true));
            startBoth(silent, Map.of(1L, "h1", 2L, "h2"), electionMs);
            silent.runFor(1_000);
            silent.crash("h1");
            silent.crash("h2");
            NodeHost again = startBoth(silent, null, electionMs);
            silent.runFor(electionMs - 1);
            assertThat(again.leader(1).isKnown()).as("early with seed " + seed).isFalse();
            assertThat(silent.runUntil(() -> again.leader(1).isKnown(), electionMs + 20))
                    .as("in time with seed " + seed)
                    .isTrue();
        }
    }

    /** @param founders null for a restart. @return the first */
    private static NodeHost startBoth(Stage stage, @Nullable Map<Long, String> founders, int electionMs) {
        for (long host = 1; host <= 2; host++) {
            stage.start("h" + host)
                    .startReplica(
                            (founders == null ? GroupConfig.restart(1, host) : GroupConfig.founding(1, host, founders))
                                    .withElectionTimeoutMs(electionMs),
                            CounterMachine.factory());
        }
        return Objects.requireNonNull(stage.hosts().get("h1"));
    }

    /** Groups that host {@code asked} believes to be led by {@code replica}; 0 for those without a leader. */
    private static long leads(Fleet sim, long asked, long replica) {
        return LongStream.rangeClosed(1, 4)
                .filter(group -> sim.leaderOf(group, asked) == replica)
                .count();
    }

    @Test
    void aStateMachineThatThrowsStopsItsReplicaAndNoOther() {
        Fleet sim = Fleet.unstarted(31, 2, true);
        sim.startHost(1, StateMachineFactory.inMemory((g, r) -> new Poisoned((byte) (g == 1 ? 'p' : 0))));
        sim.startHost(2, CounterMachine.factory());
        sim.startHost(3, CounterMachine.factory());
        sim.awaitReady();
        assertThat(sim.await(sim.propose(2, 1, "poison")).index()).isPositive();
        sim.stage.runFor(3_000);
        assertThat(sim.host(1).health()).matches(found -> Problems.names(found, ProblemKind.QUARANTINED, 1));
        assertThat(sim.host(1).status()).contains("IllegalStateException").doesNotContain("poison at");
        assertThat(sim.await(sim.propose(1, 1, "forwarded")).index()).isPositive();
        assertThat(sim.await(sim.propose(2, 1, "the others go on")).index()).isPositive();
        assertThat(sim.await(sim.propose(1, 2, "another group here")).index()).isPositive();
    }

    private static StateMachineFactory poisonedInGroup1() {
        return StateMachineFactory.inMemory((g, r) -> new Poisoned((byte) (g == 1 ? 'p' : 0)));
    }

    /**
     * Three hosts with two groups. The machine of group 1 on host 1 has thrown at its first command, which the others
     * have applied.
     */
    public static Fleet withPoisonedReplica(long seed) {
        Fleet sim = Fleet.unstarted(seed, 2, true);
        sim.startHost(1, poisonedInGroup1());
        sim.startHost(2, CounterMachine.factory());
        sim.startHost(3, CounterMachine.factory());
        sim.awaitReady();
        sim.await(sim.propose(2, 1, "poison"));
        sim.stage.runFor(3_000);
        assertThat(sim.host(1).info(1).role()).isEqualTo("quarantined");
        return sim;
    }

    /** As {@link #withPoisonedReplica}, with state machines on disk on host 1. */
    public static Fleet withPoisonedDisk(long seed) {
        Fleet sim = Fleet.unstarted(seed, 2, true);
        sim.startHost(1, onDisk(true, group -> {}));
        sim.startHost(2, CounterMachine.factory());
        sim.startHost(3, CounterMachine.factory());
        sim.awaitReady();
        sim.await(sim.propose(2, 1, "poison"));
        sim.stage.runFor(3_000);
        assertThat(sim.host(1).info(1).role()).isEqualTo("quarantined");
        return sim;
    }

    /** Makes empty on-disk state machines. If {@code poisoned} is set, that of group 1 throws at its first command. */
    public static StateMachineFactory onDisk(boolean poisoned, LongConsumer onMade) {
        return StateMachineFactory.onDisk((group, replica) -> {
            onMade.accept(group);
            HostCounter counter = new HostCounter(StateMachineKind.ON_DISK, 0);
            if (poisoned && group == 1) {
                counter.duringNextUpdate(() -> {
                    throw new IllegalStateException("poison at the first command");
                });
            }
            return counter.newOnDiskMachine();
        });
    }

    @Test
    void aQuarantinedReplicaStaysSoAfterARestartAndDoesNotVote() {
        Fleet sim = withPoisonedDisk(35);
        sim.stage.crash("h1");
        List<Long> made = new ArrayList<>();
        sim.startHost(1, onDisk(false, made::add));
        assertThat(made).containsExactly(2L);
        sim.stage.runFor(3_000);
        assertThat(sim.host(1).health()).matches(found -> Problems.names(found, ProblemKind.QUARANTINED, 1));
        assertThat(sim.host(1).status()).contains("IllegalStateException").doesNotContain("poison at");
        assertThat(sim.host(1).info(2).status()).isEqualTo("ok");
        assertThat(sim.await(sim.propose(1, 1, "forwarded")).index()).isPositive();
        assertThatThrownBy(() -> sim.localCount(1, 1)).isInstanceOf(FlotillaException.Unavailable.class);
        sim.stage.crash("h3");
        sim.stage.runFor(5_000);
        assertThat(sim.leaderOf(1, 2)).isZero();
        assertThat(sim.leaderOf(2, 2)).isNotZero();
        assertThat(sim.failure(sim.propose(1, 1, "x")))
                .isInstanceOf(FlotillaException.Unavailable.class)
                .hasMessageContaining("IllegalStateException");
    }

    @Test
    void resumeEndsAQuarantineOnceTheCauseIsFixed() {
        Fleet sim = withPoisonedReplica(36);
        sim.stage.crash("h1");
        sim.startHost(1, CounterMachine.factory());
        sim.await(sim.host(1).groups().resume(1));
        sim.await(sim.host(1).groups().stopReplica(1));
        sim.host(1).startReplica(1, CounterMachine.factory());
        sim.await(sim.host(1).ready(1, Fleet.MEDIUM));
        assertThat(sim.await(sim.host(1).read(1, "count", Fleet.MEDIUM))).isEqualTo(1L);
        sim.stage.crash("h1");
        sim.startHost(1, CounterMachine.factory());
        sim.await(sim.host(1).ready(1, Fleet.MEDIUM));
    }

    @Test
    void replicaRestartsWhileWaitingForInitialMembers() {
        Fleet sim = Fleet.unstarted(38, 1, true);
        sim.startHost(1, CounterMachine.factory());
        sim.stage.runFor(100);
        sim.await(sim.host(1).groups().stopReplica(1));
        sim.host(1).startReplica(1, CounterMachine.factory());
        sim.startHost(2, CounterMachine.factory());
        sim.startHost(3, CounterMachine.factory());
        sim.awaitReady();
    }

    @Test
    void failedStoreStopsItsHostAndLosesNothing() {
        Fleet sim = Fleet.ready(32, 2);
        long leader = sim.leaderOf(1, 1);
        long other = leader % 3 + 1;
        sim.await(sim.propose(leader, 1, "before"));
        sim.stage.disk("h" + leader).failNextSave(InMemoryDisk.FailedSave.LOST);
        assertThat(sim.failure(sim.propose(leader, 1, "during"))).isInstanceOf(FlotillaException.class);
        sim.stage.runFor(4_000);
        assertThat(sim.host(leader).health().problemsOf(ProblemKind.HOST_FAILED))
                .isNotEmpty();
        assertThat(sim.await(sim.propose(other, 1, "after")).value()).isBetween(2L, 3L);
    }

    @Test
    void voteIsNotSentIfItsWriteFails() {
        Fleet sim = Fleet.ready(35, 1);
        long leader = sim.leaderOf(1, 1);
        long voter = leader % 3 + 1;
        long other = voter % 3 + 1;
        sim.stage.crash("h" + leader);
        sim.stage.disk("h" + voter).failNextSave(InMemoryDisk.FailedSave.WRITTEN);
        sim.stage.runFor(20_000);
        assertThat(sim.host(voter).health().problemsOf(ProblemKind.HOST_FAILED)).isNotEmpty();
        assertThat(sim.leaderOf(1, other))
                .as("of two, one cannot promise anything")
                .isZero();
    }

    @Test
    void replicaThatLostAcknowledgedEntriesStops() {
        Fleet sim = Fleet.ready(36, 2);
        sim.stage.waive(Invariant.RECOVERY); // a disk ignores syncs
        long leader = sim.leaderOf(1, 1);
        long liar = leader % 3 + 1;
        sim.stage.disk("h" + liar).setSyncsIgnored(true);
        for (int i = 0; i < 5; i++) {
            sim.await(sim.propose(leader, 1, "entry " + i));
        }
        sim.stage.runFor(1_000);
        sim.stage.crash("h" + liar);
        sim.stage.disk("h" + liar).setSyncsIgnored(false);
        sim.startHost(liar, CounterMachine.factory());
        sim.stage.runFor(3_000);
        assertThat(sim.host(liar).health().problemsOf(ProblemKind.QUARANTINED))
                .singleElement()
                .returns(liar, Problem::replica)
                .asString()
                .contains("lost");
        assertThat(sim.await(sim.propose(liar, 2, "its other group goes on")).index())
                .isPositive();
        assertThat(sim.await(sim.propose(leader, 1, "and so do the others")).value())
                .isEqualTo(6);
    }

    @Test
    void aFullDiskRefusesProposalsAndRecoversByItself() {
        Fleet sim = Fleet.ready(33, 1);
        long leader = sim.leaderOf(1, 1);
        sim.stage.disk("h" + leader).setFull(true);
        var waiting = sim.propose(leader, 1, "waits for space");
        sim.stage.runFor(300);
        assertThat(sim.host(leader).health().problemsOf(ProblemKind.LOG_STORE_FULL))
                .isNotEmpty();
        assertThat(sim.failure(sim.propose(leader, 1, "refused")))
                .isInstanceOf(FlotillaException.Busy.class)
                .hasMessageContaining("full");
        sim.stage.disk("h" + leader).setFull(false);
        sim.await(waiting);
        sim.await(sim.propose(leader, 1, "taken again"));
    }

    @Test
    void anIsolatedLeaderIsReplacedAndFollowsAfterTheHeal() {
        Fleet sim = Fleet.ready(34, 1);
        long leader = sim.leaderOf(1, 1);
        long other = leader % 3 + 1;
        isolate(sim, leader, true);
        sim.stage.runFor(5_000);
        assertThat(sim.leaderOf(1, other)).isNotIn(0L, leader);
        assertThat(sim.leaderOf(1, leader)).isZero();
        sim.await(sim.propose(other, 1, "by the majority"));
        isolate(sim, leader, false);
        sim.stage.runFor(3_000);
        assertThat(sim.localCount(leader, 1)).isEqualTo(1L);
        assertThat(sim.await(sim.propose(leader, 1, "forwarded")).value()).isEqualTo(2);
    }

    private static void isolate(Fleet sim, long replica, boolean cut) {
        for (long other = 1; other <= 3; other++) {
            if (other != replica) {
                sim.stage.setCut("h" + replica, "h" + other, cut);
                sim.stage.setCut("h" + other, "h" + replica, cut);
            }
        }
    }

    /**
     * Block boundaries have no meaning: entries after the commit index may still be replaced, even in the same block.
     */
    @Test
    void replayEndsAtTheCommitIndexInTheMiddleOfABlock() throws LogDbException {
        Fleet sim = Fleet.ready(64, 1);
        sim.stage.waive(Invariant.RECOVERY); // the test writes to a log directly
        sim.await(sim.propose(1, 1, "before"));
        sim.stage.runFor(1_000);
        for (long host = 1; host <= 3; host++) {
            sim.stage.crash("h" + host);
        }
        try (LogDb store = sim.stage.disk("h1").open()) {
            RecoveredLog log = store.recovered().get(0);
            long next = log.terms().lastIndex() + 1;
            EntryBlockBuilder three = new EntryBlockBuilder();
            for (int i = 0; i < 3; i++) {
                three.add(EntryKind.COMMAND, new byte[1]);
            }
            EntryBlock block = three.build(next, log.terms().lastTerm(), log.groupUid());
            WriteBatch batch = new WriteBatch();
            batch.writes()
                    .add(new LogWrite(log.key(), log.groupUid(), log.lastWriteId() + 1, null, next, List.of(block), 0));
            store.save(batch);
        }
        sim.startHost(1, CounterMachine.factory());
        sim.stage.runFor(1_000);
        assertThat(sim.localCount(1, 1))
                .as("before, and the first of the block")
                .isEqualTo(2L);
        assertThat(sim.host(1).health().problemsOf(ProblemKind.QUARANTINED)).isEmpty();
    }

    @Test
    void unreadableLogQuarantinesItsReplica() {
        Fleet sim = Fleet.ready(65, 1);
        sim.await(sim.propose(1, 1, "one"));
        sim.stage.runFor(1_000);
        long last = sim.host(1).info(1).lastIndex();
        sim.stage.crash("h1");
        sim.stage.disk("h1").corrupt(new ReplicaKey(1, 1), last);
        sim.startHost(1, CounterMachine.factory());
        sim.stage.runFor(3_000);
        assertThat(sim.host(1).health().problemsOf(ProblemKind.QUARANTINED))
                .extracting(Problem::group)
                .containsExactly(1L);
    }
}
