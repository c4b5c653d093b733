package io.flotilla.shards;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs {@link ShardRun} for {@code -Dshards.seeds} seeds from {@code -Dshards.first}. */
@Tag("long")
class ShardCampaignTest {
    private static final long FIRST = Long.getLong("shards.first", 1);
    private static final int SEEDS = Integer.getInteger("shards.seeds", 20);

    @Test
    void everySeedKeepsTheInvariants() {
        Map<String, Integer> reached = run(Mistake.NONE);

        System.out.println(SEEDS + " seeds reached " + reached);
        if (SEEDS >= 20) {
            assertThat(reached)
                    .containsKeys("backup", "failed backup", "late step", "replica move", "repair", "repair of the map")
                    .containsKeys("lost range", "step " + Step.Cancel.KIND, "step " + Step.Retire.KIND)
                    .containsKeys("repair of the registry", "hung update")
                    .doesNotContainValue(0);
        }
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void plantedMistakeIsFound(Mistake mistake) {
        assertThatThrownBy(() -> run(mistake))
                .isInstanceOf(AssertionError.class)
                .hasMessageFindingMatch("nothing is lost|nothing is repeated|nothing that was refused|a backup");
    }

    private static Map<String, Integer> run(Mistake mistake) {
        Map<String, Integer> reached = new TreeMap<>();
        for (long seed = FIRST; seed < FIRST + SEEDS; seed++) {
            try {
                new ShardRun(seed, mistake)
                        .run()
                        .reached
                        .forEach((what, count) -> reached.merge(what, count, Integer::sum));
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
            }
        }
        return reached;
    }
}
