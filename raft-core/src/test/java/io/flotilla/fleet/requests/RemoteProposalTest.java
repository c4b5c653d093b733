package io.flotilla.fleet.requests;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.ProposalResult;
import io.flotilla.Routing;
import io.flotilla.buffer.ByteView;
import io.flotilla.config.EngineConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.sim.Stage;
import io.flotilla.testkit.CounterMachine;
import io.flotilla.testkit.InMemoryDisk;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** A host without a replica of a group passes proposals on to one that has it. */
class RemoteProposalTest {
    private final Stage stage = new Stage(4, 81, EngineConfig.DEFAULT.withApplyWithStep(true));
    private final Fleet sim = Fleet.on(stage, 1);

    /** Hosts 1 to 3 have group 1, host 4 has nothing. */
    private NodeHost outsider() {
        sim.startAll();
        sim.awaitReady();
        NodeHost fourth = stage.start("h4");
        stage.runFor(500);
        return fourth;
    }

    private static CompletableFuture<ProposalResult> propose(NodeHost host, long group, Routing routing) {
        return host.propose(group, new ByteView(new byte[] {1}), 0, 1, Fleet.MEDIUM, routing);
    }

    @Test
    void remoteProposalsAreAppliedOnceAndInOrder() {
        NodeHost fourth = outsider();
        List<CompletableFuture<ProposalResult>> asked = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            asked.add(propose(fourth, 1, Routing.FORWARD));
            stage.runFor(i % 2);
        }
        for (int i = 0; i < 10; i++) {
            assertThat(sim.await(asked.get(i)).value()).isEqualTo(i + 1);
        }
    }

    @Test
    void newlyOpenedHostForwardsOnceConnected() {
        sim.startAll();
        sim.awaitReady();
        NodeHost fourth = stage.start("h4");
        assertThat(sim.await(propose(fourth, 1, Routing.FORWARD)).value()).isEqualTo(1);
    }

    @Test
    void proposalToAnUnknownGroupFailsEarly() {
        NodeHost fourth = outsider();
        CompletableFuture<ProposalResult> nowhere = propose(fourth, 9, Routing.FORWARD);
        assertThat(stage.runUntil(nowhere::isDone, 50)).isTrue();
        assertThat(sim.failure(nowhere)).isInstanceOf(FlotillaException.UnknownGroup.class);
        assertThat(sim.failure(propose(sim.host(1), 9, Routing.FORWARD_OR_FAIL)))
                .isInstanceOf(FlotillaException.UnknownGroup.class);
    }

    /** A query is an object, and a stale read has nothing to read. */
    @Test
    void readsAndLocalProposalsNeedAReplica() {
        NodeHost fourth = outsider();
        assertThat(sim.failure(propose(fourth, 1, Routing.LOCAL_ONLY)))
                .isInstanceOf(FlotillaException.UnknownGroup.class);
        assertThat(sim.failure(fourth.read(1, "count", Fleet.MEDIUM)))
                .isInstanceOf(FlotillaException.UnknownGroup.class);
    }

    @Test
    void hungAndIsolatedHostsDoNotBlockRouting() {
        NodeHost fourth = outsider();
        long leader = sim.leaderOf(1, 1);
        stage.hang("h" + (leader % 3 + 1));
        assertThat(sim.await(propose(fourth, 1, Routing.FORWARD)).value()).isEqualTo(1);
    }

    @Test
    void aProposalWaitsUntilTheGroupHasALeaderAgain() {
        NodeHost fourth = outsider();
        stage.crash("h1");
        stage.crash("h2");
        stage.runFor(3_000);
        CompletableFuture<ProposalResult> waits = propose(fourth, 1, Routing.FORWARD);
        stage.runFor(1_000);
        assertThat(waits).isNotDone();
        assertThat(sim.failure(propose(fourth, 1, Routing.FORWARD_OR_FAIL)))
                .isInstanceOf(FlotillaException.NoLeader.class);
        sim.startHost(1, CounterMachine.factory());
        assertThat(sim.await(waits).value()).isEqualTo(1);
    }

    @Test
    void aLeadershipThatMovesIsFollowed() {
        NodeHost fourth = outsider();
        for (long target = 1; target <= 3; target++) {
            sim.await(sim.host(1).transferLeadership(1, target, Fleet.MEDIUM));
            assertThat(sim.await(propose(fourth, 1, Routing.FORWARD)).value()).isEqualTo(target);
        }
    }

    /**
     * The leader's store hangs with the command, and the host dies. The command may have taken effect, so it is not
     * sent to another leader.
     */
    @Test
    void proposalOfUnknownOutcomeIsNotResent() {
        NodeHost fourth = outsider();
        sim.await(propose(fourth, 1, Routing.FORWARD));
        long leader = sim.leaderOf(1, 1);
        stage.hangStore("h" + leader, true);
        CompletableFuture<ProposalResult> sent = propose(fourth, 1, Routing.FORWARD);
        stage.runFor(1);
        stage.disk("h" + leader).crash(InMemoryDisk.FailedSave.WRITTEN);
        stage.crash("h" + leader);
        assertThat(sim.failure(sent))
                .isInstanceOfSatisfying(
                        FlotillaException.class,
                        cause -> assertThat(cause.outcome()).isEqualTo(Outcome.UNKNOWN));
    }

    @Test
    void newLocalReplicaServesWaitingProposals() {
        sim.startAll();
        sim.awaitReady();
        sim.await(sim.host(3).groups().stopReplica(1));
        stage.crash("h1");
        stage.runFor(3_000);
        CompletableFuture<ProposalResult> waits = propose(sim.host(3), 1, Routing.FORWARD);
        stage.runFor(1_000);
        assertThat(waits).as("h2 has a replica, which finds no majority").isNotDone();
        sim.host(3).startReplica(1, CounterMachine.factory());
        assertThat(sim.await(waits).value()).isEqualTo(1);
    }
}
