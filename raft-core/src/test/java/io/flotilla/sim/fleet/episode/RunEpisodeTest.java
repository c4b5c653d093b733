package io.flotilla.sim.fleet.episode;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.sim.fleet.episode.RunTraffic.Mistake;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The episode {@link OrderedWrites} reaches what can happen to a run, and finds mistakes there. */
@Tag("long")
@Tag("virtual")
class RunEpisodeTest {
    private static final int SEEDS = 8;

    @Test
    void runsAreAnsweredSplitAndRepeated() {
        assertThat(run(Mistake.NONE))
                .containsKeys("run", "RunOk", "ProposeOk", "Failed", "repetition", "packed blocks");
    }

    @ParameterizedTest
    @CsvSource({"LAST_COMMAND_RUNS_TWICE, was applied twice", "SPLIT_SWAPS_RESULTS, has the result of another"})
    void plantedMistakeIsFound(Mistake mistake, String violation) {
        assertThatThrownBy(() -> run(mistake)).hasMessageContaining(violation);
    }

    private static Map<String, Integer> run(Mistake mistake) {
        Map<String, Integer> reached = new TreeMap<>();
        for (long seed = 1; seed <= SEEDS; seed++) {
            OrderedWrites.run(seed, mistake, reached);
        }
        return reached;
    }
}
