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

    @Test
    void everySeedKeepsTheInvariants() {
        Map<String, Integer> reached = run(SEEDS, seed -> new EntityRun(seed, EntityMistake.NONE));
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
    void seedsOnRocksDbKeepTheInvariants(@TempDir Path directory) {
        run(
                ROCKSDB_SEEDS,
                seed -> new EntityRun(seed + 1, EntityMistake.NONE).onRocksDb(directory.resolve("seed" + seed)));
    }

    @Test
    void seedsWithSlowHandlersKeepTheInvariants(@TempDir Path directory) {
        Map<String, Integer> reached =
                run(ROCKSDB_SEEDS, seed -> EntityRun.withPauses(seed, directory.resolve("seed" + seed)));
        assertThat(reached).containsKeys("slow handler", "recovery of slow keys");
        if (ROCKSDB_SEEDS >= 2) {
            assertThat(reached).containsKeys("call of a hung key", "pause across an election", "pause across a move");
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

    private static Map<String, Integer> run(int seeds, LongFunction<EntityRun> runs) {
        Map<String, Integer> reached = new TreeMap<>();
        for (long seed = FIRST; seed < FIRST + seeds; seed++) {
            try {
                runs.apply(seed).run().reached.forEach((what, count) -> reached.merge(what, count, Integer::sum));
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
            }
        }
        System.out.println(seeds + " seeds of entities reached " + reached);
        return reached;
    }
}
