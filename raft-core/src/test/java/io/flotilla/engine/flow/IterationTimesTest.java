package io.flotilla.engine.flow;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class IterationTimesTest {
    private static final long MS = 1_000_000;

    private final IterationTimes times = new IterationTimes();
    private long nowNs = -1_000 * MS;

    /** Runs an iteration that reports its duration every millisecond, as one that sends many frames does. */
    private void iterate(long durationMs) {
        for (long ms = 1; ms <= durationMs; ms++) {
            nowNs += MS;
            times.add(ms * MS, nowNs);
        }
    }

    @Test
    void longIterationsInARowCountFourTimes() {
        for (int i = 0; i < 20; i++) {
            nowNs += 50 * MS;
            times.add(50 * MS, nowNs);
        }

        assertThat(times.expectedWaitNs(nowNs)).isEqualTo(200 * MS);
    }

    @Test
    void occasionalPausesAmongShortIterationsCountAboutOnce() {
        for (int pause = 0; pause < 8; pause++) {
            for (int i = 0; i < 250; i++) {
                iterate(1);
            }
            iterate(20);
        }

        assertThat(times.expectedWaitNs(nowNs)).isBetween(20 * MS, 35 * MS);
    }

    @Test
    void idleWorkerAddsNoWait() {
        assertThat(times.expectedWaitNs(nowNs)).isZero();
        iterate(50);

        assertThat(times.expectedWaitNs(nowNs + 2_000 * MS)).isZero();
    }
}
