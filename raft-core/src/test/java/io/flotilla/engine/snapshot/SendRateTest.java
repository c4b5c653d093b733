package io.flotilla.engine.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SendRateTest {
    private static final long SECOND_NS = 1_000_000_000L;

    @Test
    void withoutALimitNothingWaits() {
        SendRate rate = new SendRate(Long.MAX_VALUE);
        assertThat(rate.chunkBytes()).isEqualTo(256 << 10);
        assertThat(rate.waitNs(Integer.MAX_VALUE, 5)).isZero();
        assertThat(rate.waitNs(Integer.MAX_VALUE, 5)).isZero();
    }

    @Test
    void chunkIsDelayedByEarlierChunks() {
        SendRate rate = new SendRate(100_000);
        assertThat(rate.chunkBytes()).isEqualTo(10_000);
        assertThat(rate.waitNs(10_000, 5)).isZero();
        assertThat(rate.waitNs(10_000, 5)).isEqualTo(SECOND_NS / 10);
        assertThat(rate.waitNs(10_000, 5)).isEqualTo(2 * SECOND_NS / 10);
        assertThat(rate.waitNs(10_000, 5 + SECOND_NS))
                .as("a pause saves nothing up")
                .isZero();
    }
}
