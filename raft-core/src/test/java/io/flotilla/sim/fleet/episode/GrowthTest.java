package io.flotilla.sim.fleet.episode;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The invariant of {@link Growth} can fail. */
@Tag("slow")
class GrowthTest {
    @Test
    void hostThatIsAddedWithoutAFurtherCopyTakesTheOnlyOnes() {
        assertThatThrownBy(() -> Growth.run(1, false)).hasMessageContaining("h1 has deleted a copy");
    }
}
