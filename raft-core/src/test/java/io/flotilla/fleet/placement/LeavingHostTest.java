package io.flotilla.fleet.placement;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.Routing;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.statemachine.StateMachineKind;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** When a leaving host is dropped from the configuration. Group 1 is managed, and starts on h1 to h3. */
@Tag("slow")
class LeavingHostTest {
    private static final PlacementConfig.Host HOST = new PlacementConfig.Host("", "", false);

    private final Fleet fleet =
            new Fleet(StateMachineKind.ON_DISK, (host, config) -> config.placement(true)).create(1, 3);

    LeavingHostTest() {
        for (int host = 1; host <= 3; host++) {
            fleet.host(host).placement().bootstrap(List.of("h1", "h2", "h3"));
        }
        fleet.await(fleet.host(1)
                .placement()
                .update(PlacementConfig.of(1, 1, 3, Map.of("h1", HOST, "h2", HOST, "h3", HOST)), TIMEOUT));
        fleet.stage.runFor(5_000);
    }

    private PlacementConfig read() {
        return requireNonNull(fleet.await(fleet.host(1).placement().read(TIMEOUT)));
    }

    private void update(UnaryOperator<PlacementConfig> change) {
        fleet.await(fleet.host(1).placement().update(change.apply(read()), TIMEOUT));
    }

    private void assertThatH3Leaves() {
        fleet.stage.runFor(300_000);
        assertThat(read().hosts())
                .as(() -> fleet.stage.hosts().values().stream()
                        .map(host -> host.health().toString())
                        .toList()
                        .toString())
                .doesNotContainKey("h3");
    }

    @Test
    void waitingUnmanagedGroupDoesNotKeepAnotherHost() {
        fleet.host(1).startReplica(GroupConfig.founding(100, 1, Map.of(1L, "h1", 2L, "h5")), fleet.factory("h1", 100));

        update(config -> config.withHost("h4", HOST).withHost("h3", HOST.withLeaving(true)));

        assertThatH3Leaves();
    }

    @Test
    void hostIsNotDroppedOnAViewFromBeforeItBeganToLeave() {
        fleet.start(5);
        fleet.stage.runFor(3_000);
        for (int host = 1; host <= 3; host++) {
            fleet.mute(host, 5);
        }
        // The update starts a round. In it h4 reports no groups, and the driver waits two seconds for h5.
        update(config -> config.withHost("h4", HOST));
        fleet.stage.runFor(500);

        fleet.host(4).startReplica(GroupConfig.founding(100, 1, Map.of(1L, "h4")), fleet.factory("h4", 100));
        update(config -> config.withHost("h4", HOST.withLeaving(true)));
        fleet.stage.runFor(30_000);

        assertThat(read().hosts()).containsKey("h4");
    }

    @Test
    void earlierSnapshotFailureOfTheLeaderDoesNotKeepAFailedJoin() {
        fleet.start(5);
        for (int i = 0; i < 5; i++) {
            fleet.await(fleet.host(1).propose(1, COMMAND, TIMEOUT, Routing.FORWARD));
        }
        fleet.compact(1, 2, 3);
        fleet.write(1);
        fleet.stage.snapshots("h1").setFull(true);
        fleet.await(fleet.host(1).snapshot(1, TIMEOUT).handle((info, cause) -> cause));
        fleet.stage.snapshots("h1").setFull(false);
        fleet.stage.snapshots("h4").setFull(true);

        update(config -> config.withHost("h4", HOST).withHost("h3", HOST.withLeaving(true)));
        fleet.stage.runFor(3_000);
        update(config -> config.withHost("h5", HOST));

        assertThatH3Leaves();
    }
}
