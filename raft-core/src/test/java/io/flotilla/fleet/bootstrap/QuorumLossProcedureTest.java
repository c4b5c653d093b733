package io.flotilla.fleet.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.NodeHost;
import io.flotilla.RepairPlan;
import io.flotilla.Routing;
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
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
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
    private final Set<String> failedHosts = new TreeSet<>();

    @ParameterizedTest
    @CsvSource({"h1,h2", "h2,h1"})
    void groupContinuesWithTheWritesOfTheNewestSurvivor(String ahead, String otherId) {
        loseQuorumAfterTwoWrites(ahead, otherId);

        repairOrDiscard(ahead, choose(plans())); // the operator is interrupted, and begins again
        for (int run = 0; run < 2; run++) {
            Map<String, RepairPlan> plansByHost = plans();
            String newest = choose(plansByHost);
            assertThat(newest).isEqualTo(ahead);
            plansByHost.keySet().forEach(hostId -> repairOrDiscard(hostId, newest));
        }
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

    @Test
    void newestCopyWithAnObstacleEndsTheProcedure() {
        loseQuorumAfterTwoWrites("h1", "h2");
        Map<String, RepairPlan> plansByHost = plans();
        RepairPlan plan = Objects.requireNonNull(plansByHost.get("h1"));
        plansByHost.put(
                "h1",
                new RepairPlan(
                        groupId,
                        plan.replicaId(),
                        plan.lastIndex(),
                        plan.lastTerm(),
                        plan.commitIndex(),
                        plan.before(),
                        plan.after(),
                        "quarantined"));

        assertThatThrownBy(() -> choose(plansByHost)).hasMessageContaining("discard no copy");
    }

    @Test
    void damagedCopyIsNeverChosen() {
        loseQuorumAfterTwoWrites("h1", "h2");
        Map<String, RepairPlan> plansByHost = plans();
        failedHosts.add("h1");
        assertThatThrownBy(() -> choose(plansByHost)).hasMessageContaining("discard no copy");

        plansByHost.put("h2", Objects.requireNonNull(plansByHost.get("h1"))); // the logs are equal
        assertThat(choose(plansByHost)).isEqualTo("h2");
    }

    private Map<String, RepairPlan> plans() {
        Map<String, RepairPlan> plansByHost = new TreeMap<>();
        for (String hostId : SURVIVORS) {
            try (StoppedHost stopped = stage.stopped(hostId)) {
                for (RepairPlan plan : stopped.plans()) {
                    plansByHost.put(hostId, plan);
                    stopped.failure(groupId).ifPresent(reason -> failedHosts.add(hostId));
                }
            }
        }
        return plansByHost;
    }

    private String choose(Map<String, RepairPlan> plansByHost) {
        String newest = null;
        RepairPlan best = null;
        List<Map.Entry<String, RepairPlan>> copies = plansByHost.entrySet().stream()
                .filter(each ->
                        !each.getValue().before().isWitness(each.getValue().replicaId()))
                .toList();
        for (Map.Entry<String, RepairPlan> copy : copies) {
            RepairPlan plan = copy.getValue();
            boolean isSound = !failedHosts.contains(copy.getKey())
                    && (plan.obstacle() == null || plan.before().members().size() == 1);
            if (isSound && (best == null || plan.isNewerThan(best.lastTerm(), best.lastIndex()))) {
                newest = copy.getKey();
                best = plan;
            }
        }
        RepairPlan chosen = best;
        if (chosen == null
                || copies.stream()
                        .anyMatch(copy -> copy.getValue().isNewerThan(chosen.lastTerm(), chosen.lastIndex()))) {
            throw new IllegalStateException("discard no copy, because the newest is not sound: " + plansByHost);
        }
        return Objects.requireNonNull(newest);
    }

    private void repairOrDiscard(String hostId, String newest) {
        try (StoppedHost stopped = stage.stopped(hostId)) {
            RepairPlan own = stopped.plan(groupId);
            if (!hostId.equals(newest)) {
                stopped.discard(groupId);
            } else if (own.obstacle() == null) { // otherwise it is the only member already
                stopped.repair(own);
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
        return sim.await(stage.host(hostId).propose(groupId, Fleet.COMMAND, timeout, Routing.FORWARD))
                .value();
    }
}
