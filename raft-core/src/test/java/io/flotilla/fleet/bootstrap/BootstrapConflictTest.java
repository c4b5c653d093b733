package io.flotilla.fleet.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.Problems;
import io.flotilla.Routing;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.sim.Stage;
import io.flotilla.testkit.CounterMachine;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** One host bootstraps a group as its only member, while the other two bootstrap it with all three. */
class BootstrapConflictTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    private static final Map<Long, String> ALONE = Map.of(3L, "h3");

    private final Stage stage = new Stage(3, 7, EngineConfig.DEFAULT.withApplyWithStep(true));
    private final Fleet sim = Fleet.on(stage, 1);

    /** The hosts connect before any has the group, so that a host that is cut off cannot prevent the conflict. */
    @BeforeEach
    void connect() {
        Fleet.HOSTS.forEach(stage::start);
        stage.runFor(1_000);
    }

    private void startFirstTwo() {
        for (long host = 1; host <= 2; host++) {
            sim.host(host).startReplica(GroupConfig.founding(1, host, Fleet.MEMBERS), CounterMachine.factory());
        }
    }

    private void runFirstTwo() {
        startFirstTwo();
        sim.await(sim.host(1).ready(1, Fleet.TIMEOUT));
        sim.await(sim.host(2).ready(1, Fleet.TIMEOUT));
    }

    private NodeHost startThird() {
        NodeHost third = sim.host(3);
        third.startReplica(GroupConfig.founding(1, 3, ALONE), CounterMachine.factory());
        return third;
    }

    private void awaitFailed(NodeHost host) {
        assertThat(stage.runUntil(() -> host.info(1).role().equals("failed"), 10_000))
                .as(host.status())
                .isTrue();
        assertThat(host.info(1).problemValues())
                .extracting(Problem::kind)
                .containsExactly(ProblemKind.CONFLICTING_GROUP);
        assertThat(sim.failure(host.propose(1, new byte[1], TIMEOUT, Routing.FORWARD)))
                .isInstanceOf(FlotillaException.Unavailable.class)
                .hasMessageContaining("{3=h3}")
                .hasMessageContaining("{1=h1, 2=h2, 3=h3}");
    }

    @Test
    void emptySingleMemberGroupYieldsInAConflict() {
        runFirstTwo();
        List.of(1, 2).forEach(peer -> sim.mute(3, peer));
        NodeHost third = sim.host(3);
        sim.bootstrapAlone("h3", 1, List.of(), this::startThird);
        for (String peer : List.of("h1", "h2")) {
            stage.setLoss("h3", peer, 0);
            stage.setLoss(peer, "h3", 0);
        }
        awaitFailed(third);
        assertThat(sim.await(sim.propose(1, 1, "goes on")).value()).isEqualTo(1);
        NodeHost leader = sim.host(sim.leaderOf(1, 1));
        assertThat(stage.runUntil(() -> leader.health().has(ProblemKind.CONFLICTING_GROUP, "h3"), 5_000))
                .isTrue();
    }

    /** A host id is misspelt, so that member never starts. */
    @Test
    void conflictIsReportedWhileWaitingForAnInitialMember() {
        runFirstTwo();
        NodeHost third = sim.host(3);
        third.startReplica(GroupConfig.founding(1, 3, Map.of(1L, "h1", 2L, "h0", 3L, "h3")), CounterMachine.factory());
        assertThat(stage.runUntil(() -> third.info(1).status().contains("{1=h1, 2=h2, 3=h3}"), 10_000))
                .as(third.status())
                .isTrue();
        assertThat(third.info(1).status()).contains("{1=h1, 2=h0, 3=h3}");
        assertThat(sim.await(sim.propose(1, 1, "goes on")).value()).isEqualTo(1);
    }

    @Test
    void newGroupYieldsToAGroupWithCommands() {
        stage.partition(List.of("h3"), List.of("h1", "h2")); // first, so that h3 cannot report its group
        NodeHost third = sim.host(3);
        sim.bootstrapAlone("h3", 1, List.of(), this::startThird);
        assertThat(sim.await(sim.propose(3, 1, "first")).value()).isEqualTo(1);
        runFirstTwo();
        stage.heal();
        awaitFailed(sim.host(1));
        awaitFailed(sim.host(2));
        assertThat(sim.await(sim.propose(3, 1, "second")).value()).isEqualTo(2);
        sim.until(() -> Problems.names(third.health(), ProblemKind.CONFLICTING_GROUP, 1)
                && third.status().contains("{1=h1, 2=h2, 3=h3}"));
    }

    @Test
    void groupWaitsUntilTheReplicaWithAMisspeltMemberIsDeleted() {
        NodeHost third = sim.host(3);
        third.startReplica(GroupConfig.founding(1, 3, Map.of(1L, "h1", 2L, "h0", 3L, "h3")), CounterMachine.factory());
        startFirstTwo();
        assertThat(sim.failure(sim.propose(1, 1, "waits")))
                .hasMessageContaining("{1=h1, 2=h0, 3=h3}")
                .hasMessageContaining("{1=h1, 2=h2, 3=h3}");

        sim.await(third.groups().stopReplica(1));
        sim.await(third.groups().deleteReplica(1));
        third.startReplica(GroupConfig.joining(1), CounterMachine.factory());
        sim.await(sim.host(1).addMember(1, "h3", "", Fleet.TIMEOUT));

        assertThat(sim.await(sim.propose(3, 1, "goes on")).value()).isEqualTo(1);
    }
}
