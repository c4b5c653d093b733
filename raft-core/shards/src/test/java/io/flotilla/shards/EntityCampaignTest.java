package io.flotilla.shards;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs {@link EntityRun} from the seed {@code -Dentities.first}: {@code -Dentities.seeds} seeds in memory, and {@code
 * -Dentities.rocksDbSeeds} on RocksDB.
 */
@Tag("long")
@Tag("virtual")
class EntityCampaignTest {
    private static final long FIRST = Long.getLong("entities.first", 1);
    private static final int SEEDS = Integer.getInteger("entities.seeds", 20);
    private static final int ROCKSDB_SEEDS = Integer.getInteger("entities.rocksDbSeeds", 2);

    /** The most seeds that may be needed to reach all {@link #PAUSE_SITUATIONS}. */
    private static final int COVERAGE_SEEDS = 12;

    private static final List<String> PAUSE_SITUATIONS =
            List.of("call of a hung key", "pause across an election", "pause across a move");

    @Test
    void everySeedKeepsTheInvariants() {
        Map<String, Integer> reached = run(FIRST, SEEDS, seed -> new EntityRun(seed, EntityMistake.NONE));
        if (SEEDS >= 20) {
            assertThat(reached)
                    .containsKeys("crash", "partition", "replica move", "transfer", "full disk", "stall", "repair")
                    .containsKeys("restore", "lasting bug", "late entry", "forged recording", "compared hashes")
                    .containsKeys("answer", "answer to a repetition", "rejection", "failed call")
                    .containsKeys("message", "returned message", "fired timer", "cancelled timer")
                    .containsKeys("reply", "repeated event");
        }
    }

    @Test
    void seedsWithTwoBuildsKeepTheInvariants() {
        Map<String, Integer> reached =
                reach(FIRST, Math.max(1, SEEDS / 3), seed -> new TwoBuildsRun(seed, false).run().reached);
        if (SEEDS >= 20) {
            assertThat(reached)
                    .containsKeys("newer answer beside an older build", "older answer without a newer voter")
                    .containsKeys("new names: STATE", "new names: ROWS", "new names: ANSWER", "new names: ALL")
                    .containsKeys("new names: STATE_AND_DROPPED_ANSWER", "new names: ROWS_AND_DROPPED_ANSWER")
                    .containsKeys("first crash of a newer host", "second crash of a newer host")
                    .containsKeys("partition of an older host", "partition of a newer host")
                    .containsKeys(
                            "settled with 1 newer",
                            "settled with 2 newer",
                            "backup at one point in time",
                            "refused hole");
        }
    }

    @Test
    void buildThatHidesItsNewNamesBreaksTheInvariant() {
        assertThat(catchThrowable(() -> new TwoBuildsRun(FIRST, true).run()))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining(TwoBuildsRun.YIELDS);
    }

    @Test
    void seedsOnRocksDbKeepTheInvariants(@TempDir Path directory) {
        run(
                FIRST,
                ROCKSDB_SEEDS,
                seed -> new EntityRun(seed + 1, EntityMistake.NONE).onRocksDb(directory.resolve("seed" + seed)));
    }

    @Test
    void seedsWithSlowHandlersKeepTheInvariants(@TempDir Path directory) {
        LongFunction<EntityRun> runs = seed -> EntityRun.withPauses(seed, directory.resolve("seed" + seed));
        Map<String, Integer> reached = run(FIRST, ROCKSDB_SEEDS, runs);
        assertThat(reached).containsKeys("slow handler", "recovery of slow keys");
        if (ROCKSDB_SEEDS >= 2) {
            // Few handlers hang, and a seed with pauses does not repeat exactly.
            for (int i = ROCKSDB_SEEDS; i < COVERAGE_SEEDS && !reached.keySet().containsAll(PAUSE_SITUATIONS); i++) {
                run(FIRST + i, 1, runs).forEach((what, count) -> reached.merge(what, count, Integer::sum));
            }
            assertThat(reached.keySet()).containsAll(PAUSE_SITUATIONS);
        }
    }

    /** The even seeds have a wrong overlay, which the mistakes about reads need. */
    @Tag("release")
    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void plantedMistakeBreaksItsInvariant(EntityMistake mistake) {
        List<String> others = new ArrayList<>();
        for (long seed = 2; seed <= 8; seed += 2) {
            EntityRun run = new EntityRun(seed, mistake);
            Throwable failure = catchThrowable(run::run);
            if (failure instanceof AssertionError
                    && String.valueOf(failure.getMessage()).contains(mistake.invariant)) {
                return;
            }
            others.add(String.valueOf(failure));
        }
        throw new AssertionError("no seed breaks \"" + mistake.invariant + "\": " + others);
    }

    private static Map<String, Integer> run(long first, int seeds, LongFunction<EntityRun> runs) {
        return reach(first, seeds, seed -> runs.apply(seed).run().reached);
    }

    private static Map<String, Integer> reach(long first, int seeds, LongFunction<Map<String, Integer>> run) {
        Map<String, Integer> reached = new TreeMap<>();
        for (long seed = first; seed < first + seeds; seed++) {
            try {
                run.apply(seed).forEach((what, count) -> reached.merge(what, count, Integer::sum));
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
            }
        }
        System.out.println(seeds + " seeds of entities reached " + reached);
        return reached;
    }
}
