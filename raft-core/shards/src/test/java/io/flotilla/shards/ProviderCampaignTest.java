package io.flotilla.shards;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs {@code -Dentities.seeds} seeds of {@link ProviderRun}, from the seed {@code -Dentities.first}. */
@Tag("long")
@Tag("virtual")
class ProviderCampaignTest {
    private static final long FIRST = Long.getLong("entities.first", 1);
    private static final int SEEDS = Integer.getInteger("entities.seeds", 20);

    @Test
    void everySeedKeepsTheInvariants() {
        Map<String, Integer> reached = new TreeMap<>();
        for (long seed = FIRST; seed < FIRST + SEEDS; seed++) {
            try {
                new ProviderRun(seed, ProviderRun.Mistake.NONE)
                        .run()
                        .reached
                        .forEach((what, count) -> reached.merge(what, count, Integer::sum));
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
            }
        }
        System.out.println(SEEDS + " seeds of event handlers reached " + reached);
        if (SEEDS >= 20) {
            assertThat(reached)
                    .containsKeys("drain", "restart", "stop", "transfer", "crash", "partition", "stall", "resize");
            assertThat(reached.get("repeated charge")).isPositive();
        }
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void plantedMistakeBreaksItsInvariant(ProviderRun.Mistake mistake) {
        assertThatThrownBy(() -> {
                    for (long seed = 1; seed <= 4; seed++) {
                        new ProviderRun(seed, mistake).run();
                    }
                })
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining(mistake.invariant);
    }
}
