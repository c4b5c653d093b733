package io.flotilla.fleet.hosts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.ProblemKind;
import io.flotilla.Problems;
import io.flotilla.Routing;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.fleet.HangingMachine;
import io.flotilla.fleet.SoloHost;
import io.flotilla.sim.OneStepWorker;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.testkit.CounterMachine;
import io.flotilla.testkit.InMemoryDisk;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Stopping succeeds in any state and leaves no caller waiting. */
class StopTest {
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void closingAnswersEveryCallerThatWaits(boolean applyWithStep) {
        Fleet sim = Fleet.unstarted(51, 1, applyWithStep);
        sim.startAll();
        sim.awaitReady();
        long leader = sim.leaderOf(1, 1);
        for (long other = 1; other <= 3; other++) {
            if (other != leader) {
                sim.stage.crash("h" + other);
            }
        }
        List<CompletableFuture<?>> appended = ask(sim.host(leader));
        sim.stage.runFor(5);
        List<CompletableFuture<?>> untouched = ask(sim.host(leader));
        assertThat(appended).noneMatch(CompletableFuture::isDone);
        sim.host(leader).close();
        assertThat(appended).allMatch(CompletableFuture::isCompletedExceptionally);
        assertThat(untouched).allMatch(CompletableFuture::isCompletedExceptionally);
    }

    @Test
    void closedHostReportsItsState() {
        Fleet sim = Fleet.ready(60, 1);
        NodeHost host = sim.host(1);
        host.close();
        Stream.<ThrowingCallable>of(
                        () -> host.startReplica(1, CounterMachine.factory()),
                        () -> host.startReplica(GroupConfig.restart(1, 1), CounterMachine.factory()),
                        () -> host.staleRead(1, "count"),
                        () -> host.setAddresses(Map.of()))
                .forEach(call -> assertThatThrownBy(call)
                        .isInstanceOf(FlotillaException.Stopped.class)
                        .hasMessage("host h1 is closed"));
        Stream.of(
                        sim.propose(1, 1, "late"),
                        host.groups().stopReplica(1),
                        host.groups().resume(1))
                .forEach(call -> assertThat(sim.failure(call)).isInstanceOf(FlotillaException.Stopped.class));
    }

    private static List<CompletableFuture<?>> ask(NodeHost host) {
        return List.of(
                host.propose(1, new byte[8], Fleet.MEDIUM, Routing.FORWARD),
                host.read(1, "count", Fleet.MEDIUM),
                host.transferLeadership(1, 1, Fleet.MEDIUM));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void readyCallFailsOnStopAndOnClose(boolean closes) {
        Fleet sim = Fleet.ready(61, 1);
        sim.stage.crash("h2");
        sim.stage.crash("h3");
        sim.stage.runFor(5_000);
        CompletableFuture<?> ready = sim.host(1).ready(1, Fleet.MEDIUM);
        sim.stage.runFor(10);
        assertThat(ready).as("without a quorum").isNotDone();
        if (closes) {
            sim.host(1).close();
        } else {
            sim.await(sim.host(1).groups().stopReplica(1));
        }
        assertThat(ready)
                .failsWithin(Duration.ZERO)
                .withThrowableThat()
                .withCauseInstanceOf(FlotillaException.Stopped.class);
    }

    private static void await(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void quarantinedReplicaCanBeStopped(boolean applyWithStep) {
        Fleet sim = Fleet.unstarted(52, 1, applyWithStep);
        sim.startHost(1, FaultTest.poisonedBy('p'));
        sim.startHost(2, CounterMachine.factory());
        sim.startHost(3, CounterMachine.factory());
        sim.awaitReady();
        sim.await(sim.propose(2, 1, "poison"));
        sim.stage.runFor(3_000);
        assertThat(sim.host(1).health()).matches(found -> Problems.names(found, ProblemKind.QUARANTINED, 1));
        sim.await(sim.host(1).groups().stopReplica(1));
        assertThat(sim.host(1).info().groups()).isEmpty();
        assertThat(sim.await(sim.propose(2, 1, "the others go on")).value()).isEqualTo(2);
    }

    @Test
    void aReplicaOnAFencedStoreCanBeStopped() {
        Fleet sim = Fleet.ready(53, 2);
        long leader = sim.leaderOf(1, 1);
        sim.stage.disk("h" + leader).failNextSave(InMemoryDisk.FailedSave.LOST);
        CompletableFuture<?> during = sim.propose(leader, 1, "during");
        CompletableFuture<?> early = sim.host(leader).groups().stopReplica(2);
        assertThat(sim.failure(during)).isInstanceOf(FlotillaException.class);
        sim.await(early);
        sim.await(sim.host(leader).groups().stopReplica(1));
        assertThatThrownBy(
                        () -> sim.host(leader).startReplica(GroupConfig.restart(1, leader), CounterMachine.factory()))
                .isInstanceOf(FlotillaException.Unavailable.class)
                .hasMessageContaining("host h" + leader + " is disabled: ");
    }

    @Test
    @OneStepWorker
    void aStopThatWaitsForAWriteEndsWhenTheStoreIsFenced() {
        Fleet sim = Fleet.ready(55, 2);
        long leader = sim.leaderOf(1, 1);
        sim.stage.hangStore("h" + leader, true);
        CompletableFuture<?> during = sim.propose(leader, 1, "during");
        sim.stage.runFor(10);
        CompletableFuture<?> waiting = sim.host(leader).groups().stopReplica(2);
        sim.stage.runFor(10);
        assertThat(waiting).as("the stop of a replica with a write under way").isNotDone();
        sim.stage.disk("h" + leader).failNextSave(InMemoryDisk.FailedSave.LOST);
        sim.stage.hangStore("h" + leader, false);
        assertThat(sim.failure(during)).isInstanceOf(FlotillaException.class);
        sim.await(waiting);
    }

    /**
     * Two batches are in flight and a third is being collected. Once the stop completes, the caller may restart from
     * the state on disk.
     */
    @Test
    void stopWaitsForAllPendingWrites() throws LogDbException {
        Fleet sim = Fleet.ready(59, 1);
        long leader = sim.leaderOf(1, 1);
        sim.stage.hangStore("h" + leader, true);
        List<CompletableFuture<?>> asked = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            asked.add(sim.propose(leader, 1, "command " + i));
            sim.stage.runFor(5);
        }
        assertThat(asked).noneMatch(CompletableFuture::isDone);
        long last = sim.host(leader).info(1).lastIndex();
        CompletableFuture<?> stopped =
                sim.host(leader).groups().stopReplica(1).thenRun(() -> sim.stage.hangStore("h" + leader, true));
        sim.stage.runFor(10);
        assertThat(stopped).isNotDone();
        sim.stage.hangStore("h" + leader, false);
        sim.await(stopped);
        sim.stage.crash("h" + leader);
        try (LogDb store = sim.stage.disk("h" + leader).open()) {
            assertThat(store.recovered().get(0).terms().lastIndex()).isEqualTo(last);
        }
    }

    /** The first is on its way when the save fails, and may be there at the next start: this one is. */
    @Test
    void resumeCompletesOnAFencedStore() {
        Fleet sim = Fleet.ready(56, 2);
        long leader = sim.leaderOf(1, 1);
        sim.stage.disk("h" + leader).failNextSave(InMemoryDisk.FailedSave.WRITTEN);
        assertStoreFailed(sim.failure(sim.host(leader).groups().resume(2)), Outcome.UNKNOWN);
        assertStoreFailed(sim.failure(sim.host(leader).groups().resume(1)), Outcome.NOT_APPLIED);
    }

    @Test
    void resumeCompletesWhenTheHostCloses() {
        Fleet sim = Fleet.ready(57, 1);
        sim.stage.hangStore("h1", true);
        CompletableFuture<?> resumed = sim.host(1).groups().resume(1);
        sim.stage.runFor(10);
        assertThat(resumed).as("its record is under way").isNotDone();
        sim.host(1).close();
        assertThat(resumed).isCompletedExceptionally();
        assertThat(sim.failure(resumed)).hasCauseInstanceOf(FlotillaException.Stopped.class);
    }

    private static void assertStoreFailed(Throwable failure, Outcome outcome) {
        assertThat(failure)
                .hasMessageContaining("the log store failed")
                .cause()
                .isInstanceOfSatisfying(
                        FlotillaException.Unavailable.class,
                        cause -> assertThat(cause.outcome()).isEqualTo(outcome));
    }

    /** The host closes while one start is still creating its state machine and another has finished. */
    @Test
    void startDuringCloseLeavesNoStateMachineOpen() throws InterruptedException {
        CountDownLatch making = new CountDownLatch(1);
        CountDownLatch goOn = new CountDownLatch(1);
        HangingMachine machine = new HangingMachine();
        HangingMachine slow = new HangingMachine();
        SoloHost solo = new SoloHost(EngineConfig.DEFAULT, null);
        Thread first = start(solo, 1, StateMachineFactory.inMemory((group, replica) -> {
            making.countDown();
            await(goOn);
            return slow;
        }));
        making.await();
        start(solo, 2, StateMachineFactory.inMemory((group, replica) -> machine))
                .join();
        Thread closing = new Thread(solo::close);
        closing.start();
        Awaitility.await()
                .atMost(SoloHost.TIMEOUT)
                .until(() -> !solo.host.health().live());
        goOn.countDown();
        closing.join();
        assertThat(slow.isClosed()).isTrue();
        assertThat(machine.isClosed()).isTrue();
        first.join();
    }

    private static Thread start(SoloHost solo, long group, StateMachineFactory factory) {
        Thread thread = new Thread(() -> {
            try {
                solo.host.startReplica(GroupConfig.founding(group, 1, Map.of(1L, "h1")), factory);
            } catch (FlotillaException.Stopped e) {
                assertThat(e).hasMessageContaining("closed");
            }
        });
        thread.start();
        return thread;
    }

    /** The leader had a commit index to announce; doing so for a stopped replica would arm its timer again. */
    @Test
    void aLeaderThatIsStoppedWhileMembersLagLeavesNoTimer() {
        Fleet sim = Fleet.ready(58, 1);
        long leader = sim.leaderOf(1, 1);
        sim.await(sim.propose(leader, 1, "its commit index rides on nothing"));
        CompletableFuture<?> stopped = sim.host(leader).groups().stopReplica(1);
        sim.stage.runFor(5);
        assertThat(stopped).isDone();
        sim.stage.runFor(1_500);
        assertThat(sim.host(leader).info().underWay()).isEmpty();
    }

    /**
     * Found by seed 1000501: the first of the two replicas acted after it was stopped, armed its timer, started an
     * election and wrote concurrently with the second.
     */
    @Test
    void replicaCanBeStoppedInTheIterationOfItsStart() {
        Fleet sim = Fleet.ready(54, 1);
        NodeHost host = sim.host(1);
        GroupConfig alone = GroupConfig.founding(7, 1, Map.of(1L, "h1"));
        host.startReplica(alone, CounterMachine.factory());
        sim.await(host.ready(7, Fleet.MEDIUM));
        sim.await(host.groups().stopReplica(7));
        host.startReplica(alone, CounterMachine.factory());
        sim.await(host.groups().stopReplica(7));
        host.startReplica(alone, CounterMachine.factory());
        sim.stage.runFor(5_000);
        assertThat(sim.await(sim.propose(1, 7, "one writes")).value()).isEqualTo(1);
        assertThat(sim.await(sim.propose(1, 1, "the store takes it")).value()).isEqualTo(1);
    }
}
