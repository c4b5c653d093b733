package io.flotilla.rsm;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.codec.StoredRecord.RetainedLogRecord;
import io.flotilla.rsm.SkippedEntries.Status;
import java.util.List;
import org.junit.jupiter.api.Test;

class SkippedEntriesTest {
    @Test
    void storedRangesAreUsedOnlyIfTheyLeaveNoGap() {
        SkippedEntries skipped = new SkippedEntries(10);
        skipped.restore(new RetainedLogRecord(1, 1, 2, 8, new long[] {4, 6}, new long[0]));
        assertThat(skipped.statusOf(9)).isEqualTo(Status.UNKNOWN);
        skipped.restore(new RetainedLogRecord(1, 1, 2, 9, new long[] {4, 6}, new long[0]));
        assertThat(List.of(1L, 3L, 5L, 9L))
                .map(skipped::statusOf)
                .containsExactly(Status.UNKNOWN, Status.EXECUTED, Status.SKIPPED, Status.EXECUTED);
    }

    @Test
    void rangesBeyondTheLimitBecomeUnknown() {
        SkippedEntries skipped = new SkippedEntries(1);
        for (long index = 2; index < 3L * SkippedEntries.MAX_RANGES; index += 2) {
            skipped.add(index, index);
        }
        long first = skipped.firstKnownIndex();
        assertThat(List.of(2L, first - 2, first, first + 1))
                .map(skipped::statusOf)
                .containsExactly(Status.UNKNOWN, Status.UNKNOWN, Status.SKIPPED, Status.EXECUTED);
    }
}
