package io.flotilla.server;

import static io.flotilla.server.TestCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.flotilla.ClusterClient;
import io.flotilla.FlotillaException;
import io.flotilla.GroupState;
import io.flotilla.Groups;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The survivors may start in any order, so a given-up id must be closed before the other side starts. */
@Tag("long")
class GivenUpGroupTest {
    private static final List<String> ALL = List.of("a", "b", "c");
    private static final long GROUP = 9;

    @Test
    void keptSideCannotUseAGivenUpIdBeforeTheOtherSideStarts(@TempDir Path root) {
        try (TestCluster cluster = new TestCluster(root, "orders", "a", "b", "c")) {
            cluster.startReady("a", "b", "c").write(1);
            cluster.awaitReplicated();
            cluster.stopAtOnce(ALL);
            cluster.recover(List.of("c"));
            cluster.startReady("c");
            try (ClusterClient client = cluster.connect(List.of("c"))) {
                List.of("a", "b").forEach(id -> ClusterAdmin.of(client).remove(id, true, TIMEOUT, line -> {}));
            }
            cluster.server("c").host().groups().create(GROUP, TIMEOUT).join();
            cluster.stop("c");

            assertThat(cluster.recover(ALL, "a").groups())
                    .filteredOn(group -> group.step() == RecoveryPlan.Step.GIVE_UP)
                    .extracting(RecoveryPlan.Group::id)
                    .containsExactly(GROUP);
            List.of("a", "b").forEach(cluster::start); // they get ready only with c, which has the chosen plain groups
            Groups groups = cluster.server("a").host().groups();
            assertThatThrownBy(() -> groups.create(GROUP, TIMEOUT).join())
                    .cause()
                    .isInstanceOfAny(FlotillaException.GroupDestroyed.class, FlotillaException.InvalidRequest.class);

            cluster.startReady("c");

            assertThat(cluster.write(1)).isEqualTo(2);
            assertThat(groups.state(GROUP, TIMEOUT).join()).isNotEqualTo(GroupState.ACTIVE);
            await().atMost(TIMEOUT)
                    .untilAsserted(
                            () -> assertThat(cluster.server("c").host().groups().recorded())
                                    .noneMatch(replica -> replica.groupId() == GROUP));
        }
    }
}
