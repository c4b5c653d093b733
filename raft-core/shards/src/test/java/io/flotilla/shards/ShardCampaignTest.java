package io.flotilla.shards;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.flotilla.shards.format.Opcode;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs {@link ShardRun} from the seed {@code -Dshards.first}: {@code -Dshards.seeds} seeds in memory, {@code
 * -Dshards.rocksDbSeeds} on RocksDB, and {@code -Dshards.fullDiskSeeds} of {@link FullDiskEpisode}.
 */
@Tag("long")
@Tag("virtual")
class ShardCampaignTest {
    private static final long FIRST = Long.getLong("shards.first", 1);
    private static final int SEEDS = Integer.getInteger("shards.seeds", 20);
    private static final int ROCKSDB_SEEDS = Integer.getInteger("shards.rocksDbSeeds", 5);
    private static final int FULL_DISK_SEEDS = Integer.getInteger("shards.fullDiskSeeds", 2);

    /** The most seeds that may be needed to reach all {@link #SITUATIONS}. */
    private static final int COVERAGE_SEEDS = 200;

    private static final List<String> SITUATIONS = List.of(
            "backup",
            "failed backup",
            "late step",
            "replica move",
            "repair",
            "repair of the map",
            "lost range",
            "step " + Opcode.CANCEL.code(),
            "step " + Opcode.RETIRE.code(),
            "repair of the registry",
            "forgotten group",
            "hung update",
            "uncommitted creation",
            "missing target",
            "forgotten host",
            "read after a repair",
            "lasting TWO_CRASHES",
            "lasting FULL_DISK",
            "lasting STALLED_DISK",
            "lasting PARTITION",
            "move without room",
            "thrown command",
            "restore",
            "fired timer",
            "cancelled timer",
            "repeated event",
            "failed sink",
            "hung sink",
            "message",
            "returned message",
            "consistent cut",
            "lapsed hold",
            "upgrade from format 1",
            "upgrade from format 2",
            "upgrade from format 3",
            "warning after a repair",
            "rejected message",
            "refunding rejection",
            "rejection below format 4",
            "large key",
            "refused key",
            "step " + Opcode.FIRE.code(),
            "busy neighbours",
            "step " + Opcode.FORGET_RELEASES.code(),
            "undeliverable event",
            "failed handler",
            "skipped event",
            "late skip",
            "failure in a search",
            "clear",
            "date",
            "step " + Opcode.SET_CLOCK.code());

    @Test
    void everySeedKeepsTheInvariants() throws InterruptedException {
        LongFunction<ShardRun> runs = seed -> new ShardRun(seed, Mistake.NONE);
        Map<String, Integer> reached = run(FIRST, SEEDS, runs);
        int seeds = SEEDS;
        // Few seeds lose a range, and any change of timing changes which ones do.
        for (; SEEDS >= 20 && seeds < COVERAGE_SEEDS && !reached.keySet().containsAll(SITUATIONS); seeds += 10) {
            run(FIRST + seeds, 10, runs).forEach((what, count) -> reached.merge(what, count, Integer::sum));
        }

        System.out.println(seeds + " seeds reached " + reached);
        if (SEEDS >= 20) {
            assertThat(reached.keySet()).containsAll(SITUATIONS);
            assertThat(reached).doesNotContainValue(0);
        }
    }

    @Test
    void seedsOnRocksDbKeepTheInvariants(@TempDir Path directory) throws InterruptedException {
        Map<String, Integer> reached = run(
                FIRST,
                ROCKSDB_SEEDS,
                seed -> new ShardRun(seed, Mistake.NONE).onRocksDb(directory.resolve("seed" + seed)));

        System.out.println(ROCKSDB_SEEDS + " seeds on RocksDB reached " + reached);
        if (ROCKSDB_SEEDS >= 5) {
            assertThat(reached)
                    .containsKeys(
                            "hot key", "crash", "partition", "replica move", "repair", "hung update", "thrown command")
                    .containsKey("compared hashes")
                    .hasEntrySatisfying("filtered get", gets -> assertThat(gets).isPositive());
        }
    }

    /** Filters are also built on real time, so the check that fails first can differ. */
    @Tag("release")
    @Test
    void plantedFalseNegativeOfAKeyFilterIsFound(@TempDir Path directory) {
        assertThatThrownBy(() -> new ShardRun(FIRST, Mistake.NONE)
                        .withFiltersThatLoseKeys()
                        .onRocksDb(directory)
                        .run(() -> false))
                .isInstanceOf(AssertionError.class)
                .message()
                .containsAnyOf(
                        ShardRun.EQUAL_HASHES, LookupTables.INVARIANT, Workload.ONE_RESULT, Bank.ONCE, Bank.IN_ORDER);
    }

    static LongStream fullDiskSeeds() {
        return LongStream.range(FIRST, FIRST + FULL_DISK_SEEDS);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("fullDiskSeeds")
    void stuckSinkOnRealDisksStopsNoGroup(long seed, @TempDir Path directory) throws Exception {
        FullDiskEpisode.run(seed, directory);
    }

    /** Any change of timing can spoil a pinned seed. The campaign's own seeds must then find the mistake. */
    @Tag("release")
    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void plantedMistakeBreaksItsInvariant(Mistake mistake) {
        if (!isFound(mistake, mistake.seed)) {
            OptionalLong seed = LongStream.range(FIRST, FIRST + SEEDS)
                    .filter(each -> each != mistake.seed && isFound(mistake, each))
                    .findFirst();
            assertThat(seed)
                    .as("a seed on which %s breaks \"%s\"", mistake, mistake.invariant)
                    .isPresent();
            System.out.println("pin seed " + seed.getAsLong() + " for " + mistake);
        }
    }

    private static boolean isFound(Mistake mistake, long seed) {
        Throwable failure = catchThrowable(() -> new ShardRun(seed, mistake).run(() -> false));
        return failure instanceof AssertionError
                && String.valueOf(failure.getMessage()).contains(mistake.invariant);
    }

    /** Runs two seeds at a time, and throws the failure of the lowest one. */
    private static Map<String, Integer> run(long first, int seeds, LongFunction<ShardRun> runs)
            throws InterruptedException {
        ExecutorService threads = Executors.newFixedThreadPool(2);
        Map<Long, Future<ShardRun>> results = new TreeMap<>();
        LongStream.range(first, first + seeds)
                .forEach(seed ->
                        results.put(seed, threads.submit(() -> runs.apply(seed).run(threads::isShutdown))));
        Map<String, Integer> reached = new TreeMap<>();
        try {
            for (long seed = first; seed < first + seeds; seed++) {
                try {
                    Objects.requireNonNull(results.remove(seed))
                            .get()
                            .reached
                            .forEach((what, count) -> reached.merge(what, count, Integer::sum));
                } catch (ExecutionException e) {
                    throw new AssertionError("seed " + seed + ": " + e.getMessage(), e.getCause());
                }
            }
            return reached;
        } finally {
            results.values().forEach(result -> result.cancel(false));
            threads.shutdown();
            assertThat(threads.awaitTermination(5, TimeUnit.MINUTES)).isTrue();
        }
    }
}
