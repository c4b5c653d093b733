package io.flotilla.fleet.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.NodeHost;
import io.flotilla.RepairPlan;
import io.flotilla.StoppedHost;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.sim.Stage;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.testkit.CounterMachine;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the manual's code for a quorum loss on bare hosts, after the loss of three hosts of five. */
class QuorumLossProcedureTest {
    private static final List<String> SURVIVORS = List.of("h1", "h2");
    private static final Map<Long, String> MEMBERS = Map.of(1L, "h1", 2L, "h2", 3L, "h3", 4L, "h4", 5L, "h5");

    private final long groupId = 1;
    private final Duration timeout = Duration.ofSeconds(10);
    private final StateMachineFactory factory = CounterMachine.factory();
    private final Stage stage = new Stage(MEMBERS.size(), 3, EngineConfig.DEFAULT);
    private final Fleet sim = Fleet.on(stage, 1);

    @ParameterizedTest
    @CsvSource({"h1,h2", "h2,h1"})
    void groupContinuesWithTheWritesOfTheNewestSurvivor(String ahead, String otherId) {
        loseQuorumAfterTwoWrites(ahead, otherId);
        Map<String, RepairPlan> plansByHost = new TreeMap<>();
        for (String hostId : SURVIVORS) {
            try (StoppedHost stopped = stage.stopped(hostId)) {
                plansByHost.put(hostId, stopped.plans().get(0));
            }
        }

        String newest = choose(plansByHost);
        assertThat(newest).isEqualTo(ahead);
        List.of(ahead, otherId).forEach(hostId -> repairOrDiscard(hostId, newest));
        for (String hostId : SURVIVORS) {
            assertThat(sim.await(stage.start(hostId).groups().startAllAsync(group -> factory)))
                    .isEmpty();
        }
        NodeHost repaired = stage.host(ahead);
        NodeHost other = stage.host(otherId);
        String otherAddress = otherId + ":1";
        other.startReplica(GroupConfig.joining(groupId), factory);
        var added = repaired.addMember(groupId, otherId, otherAddress, timeout);

        assertThat(sim.await(added).voters().values()).containsExactlyInAnyOrderElementsOf(SURVIVORS);
        assertThat(write(otherId)).isEqualTo(3);
    }

    private static String choose(Map<String, RepairPlan> plansByHost) {
        String newest = null;
        RepairPlan best = null;
        for (Map.Entry<String, RepairPlan> survivor : plansByHost.entrySet()) {
            RepairPlan plan = survivor.getValue();
            if (plan.obstacle() == null && (best == null || plan.isNewerThan(best.lastTerm(), best.lastIndex()))) {
                newest = survivor.getKey();
                best = plan;
            }
        }
        return Objects.requireNonNull(newest);
    }

    private void repairOrDiscard(String hostId, String newest) {
        try (StoppedHost stopped = stage.stopped(hostId)) {
            if (hostId.equals(newest)) {
                stopped.repair(stopped.plan(groupId));
            } else {
                stopped.discard(groupId);
            }
        }
    }

    /** The host {@code behind} misses the second write. */
    private void loseQuorumAfterTwoWrites(String ahead, String behind) {
        new TreeMap<>(MEMBERS)
                .forEach((replica, hostId) ->
                        stage.start(hostId).startReplica(GroupConfig.founding(groupId, replica, MEMBERS), factory));
        write(ahead);
        stage.runFor(1_000);
        stage.crash(behind);
        stage.runFor(5_000);
        write(ahead);
        stage.runFor(1_000);
        List.of(ahead, "h3", "h4", "h5").forEach(stage::crash);
    }

    private long write(String hostId) {
        sim.await(stage.host(hostId).ready(groupId, timeout));
        return sim.await(stage.host(hostId).propose(groupId, Fleet.COMMAND, timeout))
                .value();
    }
}
