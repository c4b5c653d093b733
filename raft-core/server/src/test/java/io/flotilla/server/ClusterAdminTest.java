package io.flotilla.server;

import static io.flotilla.server.TestCluster.GROUPS;
import static io.flotilla.server.TestCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.flotilla.FlotillaException;
import io.flotilla.GroupInfo;
import io.flotilla.Outcome;
import io.flotilla.ProblemKind;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
class ClusterAdminTest {

    private final TestCluster cluster;
    private final ClusterAdmin admin;

    ClusterAdminTest(@TempDir Path root) {
        cluster = new TestCluster(root, "orders", "a", "b", "c").startReady("a", "b", "c");
        admin = cluster.admin();
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void restartIsCheckedAndStatusNeedsNoQuorum() {
        cluster.awaitSettled();
        assertThat(admin.drain("a", TIMEOUT)).isEmpty();
        assertThat(admin.checkStop("a", TIMEOUT)).isEmpty();
        assertThat(admin.checkStop("b", TIMEOUT)).containsKey(1L);
        assertThat(admin.status(TIMEOUT).servers().get(0))
                .matches(server -> server.leaders() == 0 && server.report().draining());
        assertThatThrownBy(() -> admin.drain("z", TIMEOUT)).hasMessageContaining("the servers are [a, b, c]");

        cluster.stop("a", "b");

        ClusterStatus status = cluster.awaitStatus(found -> found.leaderless() == GROUPS);
        assertThat(status.problemsOf(ProblemKind.NO_QUORUM)).anyMatch(problem -> Objects.equals(problem.group(), 1L));
        assertThat(admin.group(1, TIMEOUT).orElseThrow().replicas())
                .filteredOn(replica -> replica.state().equals("down"))
                .hasSize(2);
        assertThat(admin.group(99, TIMEOUT)).isEmpty();
        assertThatThrownBy(() -> admin.checkStop("a", TIMEOUT)).isInstanceOf(FlotillaException.Unavailable.class);
    }

    @Tag("release")
    @Test
    void drainThatHasBegunIsNotReportedAsUnchanged() {
        cluster.awaitSettled();
        admin.drain("b", TIMEOUT);
        admin.drain("c", TIMEOUT);
        var drain = CompletableFuture.supplyAsync(() -> admin.drain("a", Duration.ofSeconds(20)));
        cluster.awaitStatus(status -> status.servers().get(0).report().draining());
        Await.pause(AdminCaller.ATTEMPT);

        cluster.stop("b", "c", "a");

        assertThatThrownBy(() -> Await.get(drain))
                .isInstanceOfSatisfying(
                        FlotillaException.class, e -> assertThat(e.outcome()).isEqualTo(Outcome.UNKNOWN));
    }

    @Tag("release")
    @Test
    void liveAndDeadServersAreRetiredAndStayOut() {
        cluster.write(1);
        assertThat(admin.remove("a", false, TIMEOUT, line -> {}).orElseThrow()).contains("2 copies in place of 3");
        cluster.startReady("d");
        assertThat(admin.remove("a", false, TIMEOUT, line -> {})).isEmpty();
        ServerStartTest.awaitProblem(cluster.server("a"), ProblemKind.SERVER_REMOVED);
        byte[] request = Json.encode(AdminCall.Request.NONE.to("", TIMEOUT));
        byte[] answer = cluster.server("a")
                .host()
                .calls()
                .call("a", AdminCall.STATUS.name(), request, TIMEOUT)
                .join();
        assertThat(AdminCall.STATUS.decode(answer)).matches(found -> found.has(ProblemKind.SERVER_REMOVED, "a"));
        cluster.wipe("a");
        ServerStartTest.awaitProblem(cluster.start("a"), ProblemKind.SERVER_REMOVED);
        cluster.stop("a");
        cluster.awaitSettled();

        cluster.stop("b");
        assertThat(admin.remove("b", true, TIMEOUT, line -> {})).isEmpty();

        ClusterStatus status = cluster.awaitSettled();
        assertThat(status.servers()).extracting(ClusterStatus.Server::id).containsExactly("c", "d");
        assertThat(status.replicas()).isEqualTo(2);
        assertThat(cluster.write(1)).isEqualTo(2);
    }

    @Test
    void divergedReplicaIsFoundAndRebuilt() {
        cluster.miscounting.add("c");
        cluster.write(2);
        assertThat(admin.check(2, TIMEOUT).divergent()).containsExactly("c");
        cluster.miscounting.clear();

        assertThat(admin.rebuild("c", OptionalLong.of(2), TIMEOUT, line -> {})).isEmpty();
        assertThat(admin.check(2, TIMEOUT).isConsistent()).isTrue();

        assertThat(admin.rebuild("b", OptionalLong.empty(), TIMEOUT, line -> {}))
                .isEmpty();
        assertThat(cluster.server("b").host().info(GROUPS).replicaId()).isGreaterThan(3);
        assertThatThrownBy(() -> admin.rebuild("b", OptionalLong.of(99), TIMEOUT, line -> {}))
                .hasMessageContaining("no replica of group 99");
    }

    @Test
    void waitForARebuildEndsWhenItsServerIsDown() {
        cluster.awaitSettled();
        var rebuild = CompletableFuture.supplyAsync(
                () -> admin.rebuild("c", OptionalLong.empty(), Duration.ofHours(1), line -> cluster.stop("c")));

        assertThatThrownBy(() -> Await.get(rebuild.orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS)))
                .hasMessageNotContaining("TimeoutException")
                .isInstanceOfSatisfying(
                        FlotillaException.class, e -> assertThat(e.outcome()).isEqualTo(Outcome.UNKNOWN));
    }

    @Test
    void quarantinedReplicaIsResumed() {
        admin.drain("c", TIMEOUT);
        cluster.throwing.add("c");
        cluster.write(3);
        cluster.awaitStatus(status -> status.problemsOf(ProblemKind.QUARANTINED).stream()
                .anyMatch(problem -> Objects.equals(problem.group(), 3L)));
        cluster.throwing.clear();

        assertThat(admin.resume("c", TIMEOUT).started()).containsExactly(3L);

        admin.undrain("c", TIMEOUT);
        cluster.awaitSettled();
        assertThat(admin.check(3, TIMEOUT).isConsistent()).isTrue();
    }

    @Test
    void versionIsRequiredOfAllGroupsOnceAllServersHaveIt() {
        cluster.adjust = builder -> builder.host(host -> host.applicationVersion(2));
        for (String id : new String[] {"a", "b", "c"}) {
            assertThatThrownBy(() -> admin.requireVersion(2, TIMEOUT, line -> {}))
                    .isInstanceOf(FlotillaException.Unsupported.class)
                    .hasMessageContaining("c has version 0");
            cluster.stop(id);
            cluster.startReady(id);
        }

        admin.requireVersion(2, TIMEOUT, line -> {});

        assertThat(versionOf(GROUPS)).isEqualTo(2);
        cluster.server("a").createGroup(50, TIMEOUT).join();
        assertThat(cluster.server("a")
                        .host()
                        .membership(50, TIMEOUT)
                        .join()
                        .membership()
                        .features()
                        .applicationVersion())
                .isEqualTo(2);
        cluster.server("a").host().groups().create(51, TIMEOUT).join();
        await().atMost(Duration.ofSeconds(30)).ignoreExceptions().until(() -> versionOf(51) == 2);
    }

    private int versionOf(long group) {
        GroupInfo info = cluster.server("b").host().info(group);
        return info.membership().features().applicationVersion();
    }
}
