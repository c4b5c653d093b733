package io.flotilla.fleet.elections;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.sim.Stage;
import io.flotilla.testkit.CounterMachine;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A few groups on h1 to h3, and many more on h1 or h2 that need h3 or h4. A host holds two elections at a time. */
@Tag("slow")
class StarvedElectionsTest {
    private static final int HEALTHY = 6;
    private static final int OTHERS = 60;

    private final Stage stage = new Stage(4, 11, EngineConfig.DEFAULT.withMaxElections(2));

    @BeforeEach
    void createGroupsAndStopAllHosts() {
        IntStream.rangeClosed(1, 4).forEach(host -> stage.start("h" + host));
        for (int i = 1; i <= OTHERS; i++) {
            create(i, "h1");
            create(100 + i, "h2");
        }
        healthyGroups().forEach(group -> create(group, Map.of(1L, "h1", 2L, "h2", 3L, "h3")));
        stage.runFor(10_000);
        IntStream.rangeClosed(1, 4).forEach(host -> stage.crash("h" + host));
    }

    private void create(long group, String host) {
        create(group, Map.of(1L, host, 2L, "h3", 3L, "h4"));
    }

    private void create(long group, Map<Long, String> members) {
        for (long id = 1; id <= members.size(); id++) {
            stage.host(Objects.requireNonNull(members.get(id)))
                    .startReplica(GroupConfig.founding(group, id, members), CounterMachine.factory());
        }
    }

    private static LongStream healthyGroups() {
        return LongStream.range(1_000, 1_000 + HEALTHY);
    }

    private void start(String host) {
        stage.start(host).groups().startAll(group -> CounterMachine.factory());
    }

    private void assertElectedWithin(long ms) {
        assertThat(stage.runUntil(
                        () -> healthyGroups()
                                .allMatch(
                                        group -> stage.host("h1").leader(group).isKnown()),
                        ms))
                .isTrue();
    }

    @Test
    void groupsWhoseHostsAreDownDelayNoOtherElection() {
        start("h1");
        start("h2");
        assertElectedWithin(5_000);
    }

    @Test
    void groupsThatFailedBeforeAreElectedSoonAfterAPartitionHeals() {
        stage.setLoss("h1", "h2", 100);
        stage.setLoss("h2", "h1", 100);
        start("h1");
        start("h2");
        stage.runFor(40_000);
        stage.heal();
        assertElectedWithin(4_000);
    }

    /** The pulses of h3 carry no information about its replicas, so each group has one regular turn. */
    @Test
    void groupsWhoseReplicasAreStoppedOnALiveHostDoNotStarveOthers() {
        stage.start("h3").startReplica(GroupConfig.founding(2_000, 1, Map.of(1L, "h3")), CounterMachine.factory());
        start("h1");
        start("h2");
        assertElectedWithin(OTHERS / 2 * 1_000 + 5_000);
    }
}
