package io.flotilla.fleet.requests;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.ProposalResult;
import io.flotilla.Routing;
import io.flotilla.buffer.ByteView;
import io.flotilla.config.EngineConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.fleet.SoloHost;
import io.flotilla.testkit.CounterMachine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** A request that arrives before there is a leader waits for one, and runs only once. */
class DeferredRequestTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    @Test
    void proposalsAndReadsWaitUntilTheGroupHasALeader() {
        Fleet sim = Fleet.unstarted(31, 1, true);
        sim.startHost(1, CounterMachine.factory());
        List<CompletableFuture<ProposalResult>> early = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            early.add(sim.propose(1, 1, "early " + i));
        }
        CompletableFuture<?> transfer = sim.host(1).transferLeadership(1, 2, TIMEOUT);
        sim.stage.runFor(1_000);
        assertThat(early).noneMatch(CompletableFuture::isDone);
        assertThat(transfer).isNotDone();
        sim.startHost(2, CounterMachine.factory());
        sim.startHost(3, CounterMachine.factory());
        long last = 0;
        for (CompletableFuture<ProposalResult> each : early) {
            ProposalResult result = sim.await(each);
            assertThat(result.index()).as("in the order in which they came").isGreaterThan(last);
            last = result.index();
        }
        sim.await(transfer);
        assertThat(sim.await(sim.host(1).read(1, "count", TIMEOUT))).isEqualTo(5L);
    }

    @Test
    void requestsOnOtherHostsSurviveALeaderCrash() {
        Fleet sim = Fleet.ready(32, 1);
        long leader = sim.leaderOf(1, 1);
        long other = leader % 3 + 1;
        sim.stage.crash("h" + leader);
        sim.stage.runUntil(() -> !sim.host(other).leader(1).isKnown(), 5_000);
        CompletableFuture<?> read = sim.host(other).read(1, "count", TIMEOUT);
        assertThat(sim.await(sim.propose(other, 1, "late")).value()).isEqualTo(1);
        assertThat(sim.await(read)).isIn(0L, 1L);
    }

    @Test
    void requestWithoutWaitingFailsAtOnce() {
        Fleet sim = Fleet.unstarted(33, 1, true);
        NodeHost host = sim.startHost(1, CounterMachine.factory());
        for (Routing routing : List.of(Routing.FORWARD_OR_FAIL, Routing.LOCAL_ONLY)) {
            CompletableFuture<ProposalResult> refused =
                    host.propose(1, new ByteView(new byte[1]), 0, 1, TIMEOUT, routing);
            sim.stage.runFor(50);
            assertThat(refused).isDone();
            assertThat(sim.failure(refused)).isInstanceOf(FlotillaException.NoLeader.class);
        }
    }

    @Test
    void deferredRequestFailsWithNoLeaderAtItsDeadline() {
        Fleet sim = Fleet.unstarted(34, 1, true);
        NodeHost host = sim.startHost(1, CounterMachine.factory());
        CompletableFuture<?> read = host.read(1, "count", Duration.ofMillis(300));
        sim.stage.runFor(250);
        assertThat(read).isNotDone();
        sim.stage.runFor(100);
        assertThat(read).isDone();
        assertThat(sim.failure(read)).isInstanceOf(FlotillaException.NoLeader.class);
    }

    @Test
    void aProgramCanWaitForTheEndOfItsHost() throws Exception {
        SoloHost solo = new SoloHost(EngineConfig.DEFAULT, null);
        CompletableFuture<Void> waits = CompletableFuture.runAsync(() -> {
            try {
                solo.host.awaitClosed();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
        assertThat(waits).isNotDone();
        solo.close();
        assertThat(waits).succeedsWithin(SoloHost.TIMEOUT);
        solo.host.awaitClosed();
    }
}
