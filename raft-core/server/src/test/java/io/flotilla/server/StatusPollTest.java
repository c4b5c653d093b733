package io.flotilla.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.Problem;
import io.flotilla.ReplicaRole;
import io.flotilla.model.MemberRole;
import io.flotilla.placement.ClusterView;
import io.flotilla.placement.ClusterView.Damage;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class StatusPollTest {
    @Test
    void serverThatThePollHasMissedIsAProblem() {
        ClusterView.Host down = ClusterView.Host.down(Duration.ZERO);
        var view = new ClusterView(new TreeMap<>(Map.of("a", ClusterView.Host.UP, "b", down, "c", down)), List.of());

        assertThat(StatusPoll.unobserved(
                        view, List.of(server("a", true), server("b", true), server("c", false), server("d", true))))
                .extracting(Problem::host)
                .containsExactly("b", "d");
    }

    @Test
    void drainingEveryServerThatIsUpIsAWarning() {
        var report = new ClusterStatus.Report(
                true, true, "", 0, 0, 0, -1, -1, List.of(), List.of(), List.of(), false, List.of());
        var drained = new ClusterStatus.Server("a", "", "", true, false, 0, 0, 0, "", report);

        assertThat(StatusWarnings.of(new TreeMap<>(), List.of(drained, server("b", false)), 0))
                .singleElement()
                .asString()
                .contains("flotilla undrain");
        assertThat(StatusWarnings.of(new TreeMap<>(), List.of(drained, server("b", true)), 0))
                .isEmpty();
    }

    @Test
    void groupRunsOnlyWithALeaderAQuorumAndAnIntactCopy() {
        ClusterView.Replica leader = replica(ReplicaRole.LEADER, Damage.NONE);
        ClusterView.Replica follower = replica(ReplicaRole.FOLLOWER, Damage.NONE);
        ClusterView.Replica damaged = replica(ReplicaRole.LEADER, Damage.REPORTED);
        ClusterView.Replica down = replica(null, Damage.NONE);

        assertThat(runs("a", leader, follower, down)).isTrue();
        assertThat(runs("a", damaged, follower, down)).isTrue();
        assertThat(runs("")).as("no replica, as after a failed creation").isFalse();
        assertThat(runs("", follower, follower, down)).isFalse();
        assertThat(runs("a", leader, down, down)).isFalse();
        assertThat(runs("a", damaged)).isFalse();
        assertThat(runs("a", damaged, replica(ReplicaRole.WITNESS, Damage.NONE), down))
                .isFalse();
    }

    private static boolean runs(String leader, ClusterView.Replica... replicas) {
        return StatusPoll.runs(new ClusterView.Group(1, leader, 1, 1, 1, List.of(replicas)));
    }

    private static ClusterView.Replica replica(@Nullable ReplicaRole state, Damage damage) {
        return new ClusterView.Replica(
                "a", MemberRole.VOTER, MemberRole.VOTER, false, state, 1, "", Duration.ZERO, damage);
    }

    private static ClusterStatus.Server server(String id, boolean up) {
        return new ClusterStatus.Server(id, "", "", up, false, 0, 0, 0, "", ClusterStatus.Report.NONE);
    }
}
