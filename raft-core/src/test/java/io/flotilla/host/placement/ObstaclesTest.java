package io.flotilla.host.placement;

import static io.flotilla.model.MemberRole.LEARNER;
import static io.flotilla.model.MemberRole.VOTER;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ReplicaRole;
import io.flotilla.placement.ClusterView;
import io.flotilla.placement.PlacementConfig;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ObstaclesTest {
    private static final PlacementConfig.Host HOST = new PlacementConfig.Host("", "", false);
    private static final PlacementConfig CONFIG = PlacementConfig.of(1, 1, 2, Map.of("a", HOST, "b", HOST));

    private final Obstacles obstacles = new Obstacles();

    /** Reports the state of a new member at a time, and returns for how long it counts as blocked. */
    private Duration blockedFor(int seconds, @Nullable ReplicaRole state, String problem) {
        ClusterView.Group group = new ClusterView.Group(
                1,
                "a",
                1,
                2,
                2,
                List.of(
                        new ClusterView.Replica(
                                "a",
                                VOTER,
                                VOTER,
                                false,
                                ReplicaRole.LEADER,
                                2,
                                "",
                                Duration.ZERO,
                                ClusterView.Damage.NONE),
                        new ClusterView.Replica(
                                "b",
                                LEARNER,
                                VOTER,
                                false,
                                state,
                                0,
                                problem,
                                Duration.ZERO,
                                ClusterView.Damage.NONE)));
        ClusterView view = new ClusterView(
                new TreeMap<>(Map.of("a", ClusterView.Host.UP, "b", ClusterView.Host.UP)), List.of(group));
        return obstacles
                .update(CONFIG, view, Duration.ofSeconds(seconds).toNanos())
                .groups()
                .get(0)
                .replicas()
                .get(1)
                .blockedFor();
    }

    @Test
    void attemptToStartDoesNotResetTheTimeThatAReplicaIsBlocked() {
        assertThat(blockedFor(0, null, "not running")).isZero();
        assertThat(blockedFor(5, null, "")).isZero();
        assertThat(blockedFor(11, null, "not running")).hasSeconds(11);
    }

    @Test
    void successfulStartResetsIt() {
        assertThat(blockedFor(0, null, "not running")).isZero();
        assertThat(blockedFor(5, ReplicaRole.LEARNER, "")).isZero();
        assertThat(blockedFor(11, ReplicaRole.LEARNER, "the disk is full")).isZero();
    }
}
