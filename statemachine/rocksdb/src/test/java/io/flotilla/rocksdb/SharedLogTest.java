package io.flotilla.rocksdb;

import static io.flotilla.rocksdb.SharedStage.PLACED;
import static io.flotilla.rocksdb.SharedStage.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.Routing;
import io.flotilla.config.EngineConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The replicas of a shared store sync without taking turns. {@code -Dshared.seeds} sets the number of seeds. */
@Tag("slow")
class SharedLogTest {
    private static final long BUDGET_BYTES = 512 << 10;
    private static final int GROUPS = 16;
    private static final int ROUNDS = 90;
    private static final String PADDING = "p".repeat(1_000);

    static LongStream seeds() {
        return LongStream.rangeClosed(1, Long.getLong("shared.seeds", 2));
    }

    /** In turns, these groups would need two rounds of 20 s. */
    @Test
    void logsOfManyGroupsAreCompactedWithinFourRounds(@TempDir Path root) {
        int groups = 400;
        try (SharedStage hosts = new SharedStage(root, 1)) {
            LongStream.rangeClosed(1, groups).forEach(group -> hosts.found(group, 1));
            IntStream.range(0, 40).forEach(round -> writeAll(hosts, "h1", groups, "a=1"));

            assertThat(hosts.runUntil(() -> compactedGroups(hosts) == groups, 20_000))
                    .isTrue();
        }
    }

    /** Each sync stores the session table, so these groups keep their turns, of which they get 20 a second. */
    @Test
    void groupsWithMoreSessionsThanLogTakeTurns(@TempDir Path root) {
        int groups = 300;
        try (SharedStage hosts = new SharedStage(root, 1)) {
            LongStream.rangeClosed(1, groups).forEach(group -> hosts.found(group, 1));
            openSessions(hosts, groups, 40);
            hosts.until(() -> compactedGroups(hosts) == groups);

            openSessions(hosts, groups, 40);
            hosts.runUntil(() -> false, 15_000);

            assertThat(compactedGroups(hosts)).isLessThan(groups / 2);
        }
    }

    private static void openSessions(SharedStage hosts, int groups, int sessions) {
        for (int i = 0; i < sessions; i++) {
            hosts.await(CompletableFuture.allOf(LongStream.rangeClosed(1, groups)
                    .mapToObj(group -> hosts.host("h1")
                            .openSession(group, TIMEOUT)
                            .thenCompose(session -> session.propose(Notes.bytes("a=1"), TIMEOUT)))
                    .toArray(CompletableFuture[]::new)));
        }
    }

    private static long compactedGroups(SharedStage hosts) {
        return hosts.host("h1").info().groups().stream()
                .filter(group -> group.firstIndex() > group.lastIndex())
                .count();
    }

    /** After a power cut, a replica cannot start if its log was compacted beyond its durable state. */
    @ParameterizedTest
    @MethodSource("seeds")
    void logStaysWithinItsBudgetAndLosesNoRowWithAHostDown(long seed, @TempDir Path root) throws IOException {
        SplittableRandom random = new SplittableRandom(seed);
        EngineConfig engine = EngineConfig.DEFAULT.withLogBudgetBytes(BUDGET_BYTES);
        try (SharedStage hosts = new SharedStage(root, seed, false, engine)) {
            LongStream.rangeClosed(1, GROUPS).forEach(group -> hosts.found(group, PLACED.size()));
            writeAll(hosts, "h1", GROUPS, "absent");
            hosts.kill("h3");
            hosts.runUntil(() -> false, 10_000);
            for (int round = 0; round < ROUNDS; round++) {
                writeAll(hosts, "h1", GROUPS, "k" + (100 + round) + "=" + PADDING);
                hosts.runUntil(() -> false, 200);
                assertThat(List.of("h1", "h2"))
                        .allSatisfy(id -> assertThat(logBytes(hosts, id)).isLessThanOrEqualTo(BUDGET_BYTES));
                if (random.nextInt(20) == 0) {
                    String id = PLACED.get(random.nextInt(2));
                    hosts.cutPower(id, random);
                    assertThat(hosts.start(id)).isEmpty();
                    hosts.runUntil(() -> false, 10_000);
                }
            }
            assertThat(hosts.start("h3")).isEmpty();

            String rows = IntStream.range(0, ROUNDS)
                    .mapToObj(round -> "k" + (100 + round) + "=" + PADDING)
                    .collect(Collectors.joining(" "));
            for (String id : PLACED) {
                LongStream.rangeClosed(1, GROUPS)
                        .forEach(group -> assertThat(hosts.read(id, group)).isEqualTo(rows));
            }
        }
    }

    private static void writeAll(SharedStage hosts, String id, int groups, String command) {
        hosts.await(CompletableFuture.allOf(LongStream.rangeClosed(1, groups)
                .mapToObj(group -> hosts.host(id).propose(group, Notes.bytes(command), TIMEOUT, Routing.FORWARD))
                .toArray(CompletableFuture[]::new)));
    }

    private static long logBytes(SharedStage hosts, String id) {
        return hosts.host(id).info().groups().stream()
                .mapToLong(group -> (group.appliedIndex() - group.firstIndex()) * PADDING.length())
                .sum();
    }
}
