package io.flotilla.replica;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Apply tasks are short, but not so short that a fixed cost per batch takes most of the time. */
class ApplyBatchSizeTest {
    @ParameterizedTest
    @CsvSource({"0, 1", "0, 1000", "0, 100000", "5000, 10", "19900, 10", "21000, 10", "200000, 100"})
    void boundsTheDurationAndKeepsTheThroughput(long fixedUs, long entryUs) {
        ApplyBatchSize size = new ApplyBatchSize();
        long usefulUs = 0;
        long totalUs = 0;
        for (int task = 0; task < 200; task++) {
            long entries = size.next();
            long durationUs = fixedUs + entries * entryUs;
            size.onApplied(entries, durationUs * 1000);
            if (task >= 20) {
                assertThat(durationUs).isLessThanOrEqualTo(20_000 + 4 * (fixedUs + entryUs));
                usefulUs += entries * entryUs;
                totalUs += durationUs;
            }
        }
        assertThat(usefulUs).isGreaterThan(totalUs * 2 / 3);
    }
}
