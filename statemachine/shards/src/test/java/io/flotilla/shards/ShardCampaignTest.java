package io.flotilla.shards;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs {@link ShardRun} from the seed {@code -Dshards.first}: {@code -Dshards.seeds} seeds in memory, and {@code
 * -Dshards.rocksDbSeeds} on RocksDB.
 */
@Tag("long")
class ShardCampaignTest {
    private static final long FIRST = Long.getLong("shards.first", 1);
    private static final int SEEDS = Integer.getInteger("shards.seeds", 20);
    private static final int ROCKSDB_SEEDS = Integer.getInteger("shards.rocksDbSeeds", 5);

    @Test
    void everySeedKeepsTheInvariants() {
        Map<String, Integer> reached = run(SEEDS, seed -> new ShardRun(seed, Mistake.NONE));

        System.out.println(SEEDS + " seeds reached " + reached);
        if (SEEDS >= 20) {
            assertThat(reached)
                    .containsKeys("backup", "failed backup", "late step", "replica move", "repair", "repair of the map")
                    .containsKeys("lost range", "step " + Step.Cancel.KIND, "step " + Step.Retire.KIND)
                    .containsKeys("repair of the registry", "hung update")
                    .doesNotContainValue(0);
        }
    }

    @Test
    void seedsOnRocksDbKeepTheInvariants(@TempDir Path directory) {
        Map<String, Integer> reached = run(
                ROCKSDB_SEEDS, seed -> new ShardRun(seed, Mistake.NONE).onRocksDb(directory.resolve("seed" + seed)));

        System.out.println(ROCKSDB_SEEDS + " seeds on RocksDB reached " + reached);
        if (ROCKSDB_SEEDS >= 5) {
            assertThat(reached).containsKeys("hot key", "crash", "partition", "replica move", "repair", "hung update");
        }
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void plantedMistakeIsFound(Mistake mistake) {
        assertThatThrownBy(() -> run(SEEDS, seed -> new ShardRun(seed, mistake)))
                .isInstanceOf(AssertionError.class)
                .hasMessageFindingMatch("nothing is lost|nothing is repeated|nothing that was refused|a backup");
    }

    private static Map<String, Integer> run(int seeds, LongFunction<ShardRun> runs) {
        Map<String, Integer> reached = new TreeMap<>();
        for (long seed = FIRST; seed < FIRST + seeds; seed++) {
            try {
                runs.apply(seed).run().reached.forEach((what, count) -> reached.merge(what, count, Integer::sum));
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
            }
        }
        return reached;
    }
}
