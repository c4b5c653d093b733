package io.flotilla.example.kv.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ReplicaRole;
import io.flotilla.example.kv.Views;
import io.flotilla.placement.ClusterView;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Which states of a group keep node n3 unready after its start. */
class RebuildReadinessTest {
    private static String pending(ClusterView.Replica... others) {
        return RebuildReadiness.describePending(Views.CONFIG, Views.with(others), "n3");
    }

    @Test
    void nodeWaitsInEveryStageOfARebuild() {
        assertThat(List.of(
                        pending(Views.voter("n3", null)),
                        pending(Views.lost("n3")),
                        pending(Views.lost("n3"), Views.joining("n4", "")),
                        pending(Views.joining("n3", ""))))
                .allMatch(reason -> reason.startsWith("1 groups lack a voter"));
        assertThat(pending(Views.joining("n3", "the disk is full"))).contains("the disk is full");
    }

    @Test
    void nodeWaitsWhileAGroupIsNotReported() {
        assertThat(RebuildReadiness.describePending(
                        Views.CONFIG, new ClusterView(Views.with().hosts(), List.of()), "n3"))
                .contains("only 0 of 1 groups");
    }

    @Test
    void nodeDoesNotWaitForBalancingOrForAnotherNode() {
        assertThat(pending(Views.voter("n3", ReplicaRole.FOLLOWER))).isEmpty();
        assertThat(pending(Views.leaving("n4"), Views.joining("n3", ""))).isEmpty();
        assertThat(pending(Views.joining("n4", ""))).isEmpty();
    }

    @Test
    void pausedMovesAreNamedAsTheCause() {
        assertThat(RebuildReadiness.describePending(Views.PAUSED, Views.with(Views.lost("n3")), "n3"))
                .contains("paused", "maxMoves");
        assertThat(RebuildReadiness.describePending(
                        Views.PAUSED, Views.with(Views.voter("n3", ReplicaRole.FOLLOWER)), "n3"))
                .isEmpty();
    }
}
