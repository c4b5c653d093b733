package io.flotilla.fleet.machines;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.ProblemKind;
import io.flotilla.Problems;
import io.flotilla.Routing;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.FaultyLogDb;
import io.flotilla.fleet.Fleet;
import io.flotilla.fleet.SoloHost;
import io.flotilla.fleet.hosts.FaultTest;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.testkit.CounterMachine;
import io.flotilla.testkit.InMemoryDisk;
import io.flotilla.testkit.OnDiskCounter;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A failed replica restarts from its disk once it is resumed, in the same process or in the next. */
class ResumeTest {
    /** The action on the failed replica before it is started. */
    private enum Order {
        RESUMED,
        RESUMED_AND_STOPPED,
        STOPPED_AND_RESUMED
    }

    @ParameterizedTest
    @EnumSource
    void failedReplicaResumesInTheSameProcess(Order order) {
        Fleet sim = FaultTest.withPoisonedReplica(37);
        if (order == Order.STOPPED_AND_RESUMED) {
            sim.await(sim.host(1).groups().stopReplica(1));
        }
        sim.await(sim.host(1).groups().resume(1));
        if (order == Order.RESUMED_AND_STOPPED) {
            sim.await(sim.host(1).groups().stopReplica(1));
        }
        sim.await(sim.propose(2, 1, "meanwhile"));

        sim.host(1).startReplica(1, CounterMachine.factory());

        sim.await(sim.host(1).ready(1, Fleet.MEDIUM));
        assertThat(sim.await(sim.host(1).read(1, "count", Fleet.MEDIUM))).isEqualTo(2L);
        sim.await(sim.host(1).transferLeadership(1, 1, Fleet.MEDIUM));
        sim.stage.crash("h2"); // its vote counts again
        sim.await(sim.propose(1, 1, "third"));
        sim.stage.crash("h1");
        sim.startHost(1, CounterMachine.factory());
        sim.await(sim.host(1).ready(1, Fleet.MEDIUM));
        assertThat(sim.await(sim.host(1).read(1, "count", Fleet.MEDIUM))).isEqualTo(3L);
    }

    @Test
    void aReplicaThatWasNotResumedDoesNotStart() {
        Fleet sim = FaultTest.withPoisonedDisk(37);
        assertThatThrownBy(() -> sim.host(1).startReplica(1, FaultTest.onDisk(false, group -> {})))
                .isInstanceOf(FlotillaException.InvalidRequest.class)
                .hasMessageContaining("Groups.resume");
        sim.await(sim.host(1).groups().stopReplica(1));
        assertThatThrownBy(() -> sim.host(1).startReplica(1, FaultTest.onDisk(false, group -> {})))
                .isInstanceOf(FlotillaException.Unavailable.class)
                .hasMessageContaining("IllegalStateException")
                .hasMessageContaining("Groups.resume");
    }

    @Test
    void resumedReplicaFailsAgainIfTheCauseRemains() {
        Fleet sim = FaultTest.withPoisonedDisk(41);
        sim.await(sim.host(1).groups().resume(1));
        sim.host(1).startReplica(1, FaultTest.onDisk(true, group -> {}));
        sim.stage.runFor(1_000);
        assertThat(sim.host(1).health()).matches(found -> Problems.names(found, ProblemKind.QUARANTINED, 1));
        assertThat(sim.host(1).status()).contains("IllegalStateException");
        sim.stage.crash("h1");
        sim.startHost(1, FaultTest.onDisk(false, group -> {}));
        sim.stage.runFor(1_000);
        assertThat(sim.host(1).health()).matches(found -> Problems.names(found, ProblemKind.QUARANTINED, 1));
        assertThat(sim.host(1).status()).contains("IllegalStateException");
    }

    /** Resumed for the next process, which has a machine that is mended. */
    @Test
    void resumedReplicaStartsAfterAHostRestart() {
        Fleet sim = FaultTest.withPoisonedReplica(42);
        sim.await(sim.host(1).groups().resume(1));
        sim.stage.runFor(5_000);
        sim.stage.crash("h1");
        sim.startHost(1, CounterMachine.factory());
        sim.await(sim.host(1).ready(1, Fleet.MEDIUM));
    }

    @Test
    void failedLeaderResumesFromItsDurableLog() {
        Fleet sim = Fleet.unstarted(43, 1, true);
        for (long replica = 1; replica <= 3; replica++) {
            sim.startHost(replica, FaultTest.poisonedBy((char) ('0' + replica)));
        }
        sim.awaitReady();
        long leader = sim.leaderOf(1, 1);
        long other = leader % 3 + 1;
        List<CompletableFuture<?>> asked = new ArrayList<>();
        asked.add(sim.propose(leader, 1, leader + " fails the leader alone"));
        for (int i = 0; i < 20; i++) {
            asked.add(sim.propose(leader, 1, "x"));
            sim.stage.runFor(1);
        }
        assertThat(sim.stage.runUntil(() -> sim.host(leader).info(1).role().equals("quarantined"), 5_000))
                .isTrue();
        sim.await(sim.host(leader).groups().resume(1));
        sim.host(leader).startReplica(1, CounterMachine.factory());
        sim.await(sim.host(leader).ready(1, Fleet.MEDIUM));
        asked.forEach(
                future -> assertThat(sim.stage.runUntil(future::isDone, 10_000)).isTrue());
        long last = sim.await(sim.propose(other, 1, "x")).index();
        sim.await(sim.host(leader).read(1, "count", Fleet.MEDIUM));
        assertThat(sim.host(leader).info(1).appliedIndex()).isGreaterThanOrEqualTo(last);
    }

    /** The data that a failed sync has lost may appear to be present until the process ends. */
    @Test
    void failedSyncNeedsAHostRestart() {
        OnDiskCounter.Disks disks = new OnDiskCounter.Disks();
        Fleet sim = Fleet.unstarted(44, 1, true);
        sim.startHost(1, disks.factory());
        sim.startHost(2, CounterMachine.factory());
        sim.startHost(3, CounterMachine.factory());
        sim.awaitReady();
        disks.onSync(() -> {
            throw new IllegalStateException("the disk failed");
        });
        sim.await(sim.propose(2, 1, "one"));
        assertThat(sim.stage.runUntil(() -> sim.host(1).info(1).role().equals("quarantined"), 20_000))
                .isTrue();
        disks.onSync(() -> {});

        sim.await(sim.host(1).groups().resume(1));
        assertThatThrownBy(() -> sim.host(1).startReplica(1, disks.factory()))
                .isInstanceOf(FlotillaException.Unavailable.class)
                .hasMessageContaining("when the host is opened again");

        sim.stage.crash("h1");
        sim.startHost(1, disks.factory());
        sim.await(sim.host(1).ready(1, Fleet.MEDIUM));
    }

    /** A third-party store from before stores could report their contents while open. */
    @Test
    void resumeOnAnOlderLogStoreNeedsAHostRestart() {
        InMemoryDisk disk = new InMemoryDisk();
        var older = FaultyLogDb.over(disk.factory(), FaultyLogDb.Fault.NONE, FaultyLogDb.holder());
        StateMachineFactory poisoned = FaultTest.poisonedBy('p');
        try (SoloHost solo = new SoloHost(EngineConfig.DEFAULT, null, older).start(1, poisoned)) {
            assertThat(solo.host.propose(1, new byte[] {'p'}, SoloHost.TIMEOUT, Routing.FORWARD))
                    .failsWithin(SoloHost.TIMEOUT);
            solo.awaitProblem(ProblemKind.QUARANTINED);
            solo.host.groups().resume(1).join();
            assertThatThrownBy(() -> solo.host.startReplica(1, CounterMachine.factory()))
                    .isInstanceOf(FlotillaException.Unavailable.class)
                    .hasMessageContaining("when the host is opened again");
        }
        try (SoloHost solo = new SoloHost(EngineConfig.DEFAULT, null, older)) {
            solo.host.startReplica(GroupConfig.restart(1, 1), CounterMachine.factory());
            solo.host.ready(1, SoloHost.TIMEOUT).join();
        }
    }

    @Test
    void unknownReplicaCannotBeResumed() {
        Fleet sim = Fleet.ready(45, 1);
        assertThat(sim.failure(sim.host(1).groups().resume(9))).isInstanceOf(FlotillaException.UnknownGroup.class);
    }
}
