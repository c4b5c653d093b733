package io.flotilla.engine.log;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/**
 * Silence is counted from the last answer of the store, or from when it was given something after it had nothing to do.
 */
class WritesInFlightTest {
    private final WritesInFlight writes = new WritesInFlight();

    @Test
    void idleStoreIsNotStalled() {
        assertThat(writes.stallNs(100)).isZero();
        writes.onSubmitted(100);
        writes.onDurable(900);
        assertThat(writes.stallNs(5_000)).isZero();
        writes.onSubmitted(6_000);
        assertThat(writes.stallNs(6_100)).isEqualTo(100);
    }

    @Test
    void responseEndsAStallWhileOtherWritesArePending() {
        writes.onSubmitted(100);
        writes.onSubmitted(3_000);
        assertThat(writes.stallNs(3_900)).isEqualTo(3_800);
        writes.onDurable(4_000);
        assertThat(writes.stallNs(6_000)).isEqualTo(2_000);
    }
}
