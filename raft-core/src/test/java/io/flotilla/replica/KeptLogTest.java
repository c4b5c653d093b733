package io.flotilla.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.engine.runtime.InternalLimits;
import org.junit.jupiter.api.Test;

/** How much log stays behind a snapshot. */
class KeptLogTest {
    private static final long MAX_BYTES = InternalLimits.PRODUCTION.laggingLogBytes();

    private final RetainedLog log = new RetainedLog();

    @Test
    void whatSomeMemberLacksStaysWhileNobodyCanBeSentASnapshot() {
        apply(1, 1000);
        assertThat(log.compactionIndex(1000, 3, false)).isEqualTo(3);
        assertThat(log.compactionIndex(2, 3, false))
                .as("nothing that is not saved")
                .isEqualTo(2);
    }

    @Test
    void onceSnapshotsAreSentItStaysUpToABoundOfBytes() {
        apply(1, 99);
        assertThat(log.compactionIndex(1000, 3, true)).as("less than the bound").isEqualTo(3);
        apply(100, 1000);
        long forgotten = log.compactionIndex(1000, 3, true);
        assertThat((1000 - forgotten) * MAX_BYTES / 100).as("bytes behind it").isBetween(MAX_BYTES / 2, MAX_BYTES);
        assertThat(log.compactionIndex(900, 990, true)).isEqualTo(900);
        assertThat(log.compactionIndex(1000, 990, true)).as("everybody has it").isEqualTo(990);
    }

    /** Each entry has a hundredth of the bound. */
    private void apply(int first, int last) {
        for (int index = first; index <= last; index++) {
            log.onApplied(index, index * (MAX_BYTES / 100), MAX_BYTES);
        }
    }
}
