package io.flotilla.server;

import static io.flotilla.server.TestCluster.TIMEOUT;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.flotilla.CommandFailure;
import io.flotilla.ProblemKind;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StoppedGroupsTest {
    @Test
    void groupIsStoppedOnlyIfFailuresLeaveNoMajority() {
        CompletableFuture<List<CommandFailure>> works = completedFuture(List.of());
        CompletableFuture<List<CommandFailure>> silent = CompletableFuture.failedFuture(new IllegalStateException());
        assertThat(StoppedGroups.count(1, List.of(threw(7), threw(7), works)).surelyLackQuorum())
                .isTrue();
        assertThat(StoppedGroups.count(1, List.of(threw(7), threw(8), works)).lackQuorum())
                .isTrue();
        assertThat(StoppedGroups.count(1, List.of(threw(7), works, works)).lackQuorum())
                .isFalse();
        assertThat(StoppedGroups.count(2, List.of(threw(7), silent, silent)).lackQuorum())
                .isFalse();
        assertThat(StoppedGroups.count(1, List.of(threw(7), silent, works)))
                .matches(voters -> voters.lackQuorum() && !voters.surelyLackQuorum());
    }

    @Test
    @Tag("long")
    void commandThatThrowsEverywhereBlocksNoRollingRestart(@TempDir Path root) {
        List<String> ids = List.of("a", "b", "c");
        try (TestCluster cluster = new TestCluster(root, "orders", "a", "b", "c")) {
            cluster.adjust = builder -> builder.groups(1);
            cluster.startReady("a", "b", "c").awaitSettled();
            cluster.throwing.addAll(ids);
            var unused = cluster.client().sessions().propose(1, new byte[1], TIMEOUT);
            ClusterStatus status = cluster.awaitStatus(each -> each.has(ProblemKind.GROUP_STOPPED)
                    && each.problemsOf(ProblemKind.COMMAND_FAILED).toString().contains("a bug")
                    && ids.stream()
                            .map(id -> cluster.server(id).health())
                            .allMatch(health ->
                                    health.ready() && !health.unreadyGroups().isEmpty()));
            assertThat(status.toString()).doesNotContain("wait for an election", "flotilla rebuild", "2 of 3 copies");
            assertThat(cluster.server("a").host().health().ready()).isFalse();
            assertThatThrownBy(() -> cluster.admin().backup(root.resolve("backup"), TIMEOUT, line -> {}))
                    .hasMessageContaining("replicas are quarantined");
            assertThatThrownBy(() -> cluster.admin().rebuild("a", OptionalLong.of(1), TIMEOUT, line -> {}))
                    .hasMessageContaining("no replica can supply");
            // A replica that has not thrown goes first, so that it does not throw in between.
            List<String> order = ids.stream()
                    .sorted(Comparator.comparingInt(id ->
                            cluster.server(id).host().groups().commandFailures().size()))
                    .toList();
            for (String id : order) {
                assertThat(cluster.admin().checkStop(id, TIMEOUT)).doesNotContainKey(1L);
                cluster.stop(id);
                cluster.throwing.remove(id);
                cluster.startReady(id);
                ids.forEach(each -> cluster.server(each).ready(TIMEOUT).join());
            }
            assertThat(cluster.count(1)).isOne();
        }
    }

    @Test
    @Tag("long")
    void serverWhoseReplicaFailedAloneIsUnreadyOnceTheOthersAnswer(@TempDir Path root) {
        try (TestCluster cluster = new TestCluster(root, "orders", "a", "b", "c")) {
            cluster.adjust = builder -> builder.groups(1);
            cluster.startReady("a", "b", "c").awaitSettled();
            ClusterServer failed = cluster.server("a");
            cluster.throwing.add("a");
            var unused = cluster.client().sessions().propose(1, new byte[1], TIMEOUT);
            ServerStartTest.awaitProblem(failed, ProblemKind.QUARANTINED);

            // The silent voter may have thrown too.
            cluster.stop("b");
            failed.ready(TIMEOUT).join();

            cluster.startReady("b");
            await().atMost(TIMEOUT).until(() -> !failed.health().ready());
            assertThat(failed.health().unreadyGroups()).containsExactly(1L);
            cluster.server("c").ready(TIMEOUT).join();
        }
    }

    private static CompletableFuture<List<CommandFailure>> threw(long index) {
        return completedFuture(List.of(new CommandFailure(1, index, "")));
    }
}
