package io.flotilla.example.kv.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ReplicaRole;
import io.flotilla.example.kv.Views;
import io.flotilla.host.placement.MoveProgress;
import io.flotilla.placement.ClusterView;
import io.flotilla.placement.PlacementConfig;
import java.time.Duration;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Tests the progress reports of a removal or a join. */
class MoveProgressTest {
    private static final PlacementConfig LEAVING = Views.CONFIG.withHost("n3", new PlacementConfig.Host("", "", true));
    private static final ClusterView SETTLED = Views.with(Views.voter("n3", ReplicaRole.FOLLOWER));

    @Test
    void removalReportsOnlyMovesThatHaveStarted() {
        assertThat(MoveProgress.describeLeaving(LEAVING, SETTLED, "n3")).endsWith("1 groups; no move has started yet");
        assertThat(MoveProgress.describeLeaving(
                        LEAVING, Views.with(Views.leaving("n3"), Views.joining("n4", "")), "n3"))
                .endsWith("1 moves have started");
    }

    @Test
    void removalWithoutATargetSuggestsAddingANode() {
        SortedMap<String, ClusterView.Host> hosts = new TreeMap<>(SETTLED.hosts());
        hosts.put("n4", ClusterView.Host.down(Duration.ZERO));

        assertThat(MoveProgress.describeLeaving(LEAVING, new ClusterView(hosts, SETTLED.groups()), "n3"))
                .contains("no other host can take its replicas", "add a host");
    }

    @Test
    void removalNamesTheHostsThatCannotReadTheLog() {
        ClusterView.Group group = SETTLED.groups().getFirst();
        ClusterView view = new ClusterView(
                SETTLED.hosts(),
                List.of(new ClusterView.Group(
                        group.groupId(),
                        group.leader(),
                        group.term(),
                        group.membershipIndex(),
                        group.commitIndex(),
                        group.replicas(),
                        List.of("n4"))));

        assertThat(MoveProgress.describeLeaving(LEAVING, view, "n3")).contains("Hosts [n4]", "release 0.13");
    }

    @Test
    void blockedMoveNamesTheNodeAndTheCause() {
        ClusterView blocked = Views.with(Views.leaving("n3"), Views.joining("n4", "the disk is full"));

        assertThat(MoveProgress.describeLeaving(LEAVING, blocked, "n3"))
                .contains("group 0 waits for n4: the disk is full");
        assertThat(MoveProgress.describeJoining(LEAVING, blocked, "n4"))
                .contains("group 0 waits for n4: the disk is full");
        assertThat(MoveProgress.describeJoining(Views.CONFIG, SETTLED, "n3")).isEmpty();
    }

    @Test
    void pausedMovesAreNamedAsTheCause() {
        PlacementConfig leaving = LEAVING.withBalancing(Views.PAUSED.balancing());

        assertThat(MoveProgress.describeLeaving(leaving, SETTLED, "n3")).contains("paused", "maxMoves");
        assertThat(MoveProgress.describeJoining(leaving, SETTLED, "n4")).contains("paused", "maxMoves");
        assertThat(MoveProgress.describeJoining(Views.PAUSED, SETTLED, "n3")).isEmpty();
    }
}
