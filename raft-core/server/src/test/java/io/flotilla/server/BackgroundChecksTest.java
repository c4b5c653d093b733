package io.flotilla.server;

import static io.flotilla.server.TestCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.ProblemKind;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Servers compare their replicas and their clocks without an operator. */
class BackgroundChecksTest {
    private static final List<String> IDS = List.of("a", "b", "c");
    private static final long DAY_MS = Duration.ofDays(1).toMillis();

    @Test
    void eachGroupIsDueOnceInAnIntervalAndTheGroupsAreSpread() {
        long hourMs = DAY_MS / 24;
        assertThat(LongStream.range(0, 24)
                        .map(hour -> LongStream.rangeClosed(1, 2_400)
                                .filter(group -> ReplicaAudit.isDue(group, DAY_MS, hour * hourMs, (hour + 1) * hourMs))
                                .count()))
                .allMatch(groups -> groups > 50 && groups < 150)
                .satisfies(hours -> assertThat(
                                hours.stream().mapToLong(Long::longValue).sum())
                        .isEqualTo(2_400));
        assertThat(ReplicaAudit.isDue(1, DAY_MS, 3 * DAY_MS, 0))
                .as("the clock goes back")
                .isFalse();
    }

    @Test
    @Tag("long")
    void differenceIsAProblemAlsoAfterARestartUntilTheReplicaIsRebuilt(@TempDir Path root) {
        try (TestCluster cluster = new TestCluster(root, "audit", "a", "b", "c")) {
            IDS.forEach(id -> start(cluster, id, Duration.ofSeconds(1)));
            cluster.awaitSettled();
            cluster.write(2);
            // An idle group is checked once, and then gets no further marker.
            await().during(Duration.ofSeconds(3)).atMost(TIMEOUT).until(() -> lastIndex(cluster, 2), new Unchanged());
            assertThat(problems(cluster)).isEmpty();

            cluster.miscounting.add("c");
            cluster.write(1);
            await().atMost(TIMEOUT)
                    .untilAsserted(
                            () -> assertThat(differences(cluster)).anyMatch(line -> line.contains("the state of c.")));
            assertThat(cluster.admin().status(TIMEOUT).isHealthy()).isFalse();

            for (String id : IDS) {
                // A restart would make c miscount its other groups too, as it replays them.
                if (!id.equals("c") && hasFoundADifference(cluster, id)) {
                    cluster.stop(id);
                    start(cluster, id, Duration.ofSeconds(1));
                    assertThat(hasFoundADifference(cluster, id)).isTrue();
                }
            }
            cluster.miscounting.clear();
            cluster.admin().rebuild("c", OptionalLong.of(1), TIMEOUT, line -> {});
            cluster.awaitSettled();
        }
    }

    @Test
    @Tag("long")
    void serverThatStartsWithAMarkChecksTheGroupAgain(@TempDir Path root) {
        try (TestCluster cluster = new TestCluster(root, "marks", "a", "b", "c").startReady("a", "b", "c")) {
            cluster.awaitSettled();
            cluster.miscounting.add("c");
            cluster.write(1);
            assertThat(cluster.server("a")
                            .host()
                            .groups()
                            .checkConsistency(1, TIMEOUT)
                            .join()
                            .divergent())
                    .containsExactly("c");
            cluster.stop("c");

            cluster.startReady("c");
            assertThat(cluster.server("c").health().has(ProblemKind.REPLICAS_DIFFER))
                    .isTrue();
            await().atMost(TIMEOUT)
                    .untilAsserted(
                            () -> assertThat(differences(cluster)).anyMatch(line -> line.contains("the state of c.")));

            cluster.stop("c");
            cluster.miscounting.clear(); // the replay of the log now gives the right count
            cluster.startReady("c");
            await().atMost(TIMEOUT).until(() -> !cluster.server("c").health().has(ProblemKind.REPLICAS_DIFFER));
        }
    }

    @Test
    @Tag("long")
    void onlyTheServerWithTheWrongClockHasAProblemUntilItIsCorrected(@TempDir Path root) {
        AtomicLong errorMs = new AtomicLong(-DAY_MS);
        try (TestCluster cluster = new TestCluster(root, "clocks", "a", "b", "c")) {
            List.of("a", "b").forEach(cluster::start);
            cluster.adjust = builder -> builder.wallClockMs = () -> System.currentTimeMillis() + errorMs.get();
            cluster.start("c");

            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(problems(cluster))
                            .singleElement()
                            .asString()
                            .startsWith("c: this server's clock is 86400 s behind that of a, b"));

            errorMs.set(0);
            cluster.awaitSettled();
        }
    }

    /** True if the value equals the one before it. */
    private static final class Unchanged implements Predicate<Long> {
        private long last = -1;

        @Override
        public boolean test(Long value) {
            boolean same = value == last;
            last = value;
            return same;
        }
    }

    private static long lastIndex(TestCluster cluster, long group) {
        return cluster.server("a").host().info(group).lastIndex();
    }

    private static void start(TestCluster cluster, String id, Duration interval) {
        cluster.start(cluster.settings(id).checkInterval(interval).build());
    }

    private static List<String> problems(TestCluster cluster) {
        return cluster.running().stream()
                .flatMap(id -> cluster.server(id).health().problems().stream().map(line -> id + ": " + line))
                .toList();
    }

    @Test
    @Tag("long")
    void soundReplicaIsNotNamedWhileAnotherSoundOneIsDown(@TempDir Path root) {
        try (TestCluster cluster = new TestCluster(root, "audit", "a", "b", "c")) {
            for (String id : List.of("a", "b", "c")) {
                cluster.start(cluster.settings(id)
                        .checkInterval(Duration.ofSeconds(1))
                        .build());
            }
            cluster.awaitSettled();
            cluster.miscounting.add("c");
            cluster.write(1);
            await().atMost(TIMEOUT).until(() -> differences(cluster).toString().contains("the state of c."));
            cluster.stop(differences(cluster).get(0).startsWith("a:") ? "b" : "a");

            await().during(Duration.ofSeconds(4))
                    .atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(differences(cluster))
                            .isNotEmpty()
                            .allMatch(line -> line.contains("the state of c.") || line.contains("rebuild none")));
        }
    }

    private static boolean hasFoundADifference(TestCluster cluster, String id) {
        return differences(cluster).stream().anyMatch(line -> line.startsWith(id + ": "));
    }

    private static List<String> differences(TestCluster cluster) {
        return cluster.running().stream()
                .flatMap(id -> cluster.server(id).health().problemsOf(ProblemKind.REPLICAS_DIFFER).stream()
                        .filter(problem -> problem.replica() == null)
                        .map(problem -> id + ": " + problem.text()))
                .toList();
    }
}
