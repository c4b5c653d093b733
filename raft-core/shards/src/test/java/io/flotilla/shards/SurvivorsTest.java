package io.flotilla.shards;

import static io.flotilla.shards.Lists.bytes;
import static io.flotilla.shards.ShardStage.HOSTS;
import static io.flotilla.shards.ShardStage.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.ProblemKind;
import io.flotilla.Routing;
import io.flotilla.placement.Placement;
import io.flotilla.shards.format.Survivors;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A repaired registry may have forgotten hosts, so the operator names them. */
@Tag("slow")
class SurvivorsTest extends ShardFaults {
    private static final Duration SHORT = Duration.ofSeconds(20);
    private static final List<String> OLD = HOSTS.subList(0, 3);

    @ParameterizedTest
    @CsvSource({"true, true, 0", "true, false, 80", "false, true, 80", "false, false, 0"})
    void healthyGroupOnAForgottenHostKeepsItsWrites(boolean repairsMap, boolean startsLate, int delayMs) {
        cluster.bootstrap();
        setH4(true);
        Shards before = cluster.on(stop("h1"));
        storePins(Map.of(FIRST, OLD, FIRST + 1, OLD, Shards.MAP_GROUP, OLD));
        setH4(false);
        storePins(Map.of(FIRST, OLD, FIRST + 1, OLD, Shards.MAP_GROUP, OLD, FIRST + 2, List.of("h4")));
        ShardStatus.Group third =
                cluster.await(before.resize(3, TIMEOUT)).groups().get(2);
        List<String> keys = Workload.KEYS.stream()
                .filter(key -> third.ranges().stream().anyMatch(range -> range.contains(bytes(key))))
                .toList();
        keys.forEach(key -> cluster.await(before.propose(bytes(key), bytes("1,"), TIMEOUT)));

        stopAndRepair("h1", group -> repairsMap || group != Shards.MAP_GROUP);
        cluster.stage.setDelays(delayMs);
        (startsLate ? OLD : HOSTS).forEach(cluster::start);
        cluster.stage.runFor(60_000);

        Shards after = cluster.on("h1");
        assertWaitsForNames();
        assertThatThrownBy(() -> cluster.await(after.confirmSurvivors(HOSTS, SHORT)))
                .hasMessageContaining("survivor h4");
        if (startsLate) {
            cluster.start("h4");
        }
        setH4(false);
        assertThat(cluster.awaitSettled().lost()).isEmpty();
        assertThat(keys).isNotEmpty().allMatch(key -> cluster.read(after, key).equals("1,"));
    }

    @Test
    void namesHoldForOneRepairAndCanBeCorrected() {
        cluster.bootstrap();
        repairRegistry();
        assertThatThrownBy(() -> cluster.await(cluster.on("h1").confirmSurvivors(List.of("h1", "typo"), SHORT)))
                .hasMessageContaining("survivor typo");
        assertThat(cluster.await(cluster.on("h1").confirmSurvivors(HOSTS, TIMEOUT))
                        .settled())
                .isTrue();

        repairRegistry();
        cluster.await(
                host("h1").propose(Shards.MAP_GROUP, new Survivors(1, HOSTS).command(), TIMEOUT, Routing.FORWARD));
        cluster.stage.runFor(10_000);

        assertWaitsForNames();
        Workload.KEYS.forEach(key -> cluster.await(cluster.on("h2").propose(bytes(key), bytes("1,"), TIMEOUT)));
    }

    @Test
    void namesWithoutARepairBlockNothing() {
        Shards shards = cluster.bootstrap().on("h1");

        cluster.await(shards.confirmSurvivors(List.of("typo"), TIMEOUT));

        assertThat(cluster.await(shards.resize(3, TIMEOUT)).groups()).hasSize(3);
    }

    private void repairRegistry() {
        stopAndRepair("h1", group -> group == Placement.METADATA_GROUP);
        HOSTS.forEach(cluster::start);
        cluster.stage.runFor(30_000);
    }

    private void assertWaitsForNames() {
        ShardStatus status = cluster.await(cluster.on("h1").status(TIMEOUT));
        assertThat(status.settled()).isFalse();
        assertThat(status.problemsOf(ProblemKind.RECOVERY_PENDING)).isNotEmpty();
    }
}
