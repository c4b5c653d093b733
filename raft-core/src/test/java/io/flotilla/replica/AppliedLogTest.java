package io.flotilla.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.replica.AppliedLog.Unit;
import org.junit.jupiter.api.Test;

class AppliedLogTest {
    private final AppliedLog log = new AppliedLog(0);

    private void apply(int first, int last, int bytes) {
        for (int index = first; index <= last; index++) {
            log.add(index, (long) bytes - AppliedLog.BLOCK_OVERHEAD_BYTES, 1);
        }
    }

    @Test
    void measuresRangesOfEntriesOfDifferentSizes() {
        apply(1, 100_000, 100);
        apply(100_001, 100_100, 100_000);

        assertThat(log.size(0, Long.MAX_VALUE, Unit.BYTES)).isEqualTo(20_000_000);
        assertThat(log.size(0, Long.MAX_VALUE, Unit.BLOCKS)).isEqualTo(100_100);
        assertThat(log.size(100_000, 100_100, Unit.BYTES)).isBetween(7_500_000L, 10_000_000L);
        assertThat(log.indexFollowedBy(5_000_000)).isBetween(100_049L, 100_050L);
        assertThat(log.indexFollowedBy(20_000_001)).isZero();
    }

    @Test
    void compactedEntriesDoNotCount() {
        apply(1, 1000, 1000);

        log.compactTo(600);
        assertThat(log.size(0, 1000, Unit.BYTES)).isBetween(399_999L, 400_001L);
        log.compactTo(1000);
        apply(1001, 1001, 50);
        assertThat(log.size(0, 1001, Unit.BYTES)).isEqualTo(50);
    }

    @Test
    void aLargeEntryCountsInFullAfterSmallOnesAreCompacted() {
        apply(1, 19, 100);
        apply(20, 20, 8000);

        log.compactTo(19);

        assertThat(log.size(0, 20, Unit.BYTES)).isEqualTo(8000);
    }
}
