package io.flotilla.host.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Repeated trouble lengthens the wait of a link and of a slow host, up to a limit. */
class RecoveryWaitTest {
    private static final long SECOND_NS = 1_000_000_000L;
    private static final long MS = 1_000_000;

    private final Outages outages = new Outages(0);
    private final Slowness slowness = new Slowness();
    private long nowNs;

    @Test
    void waitAfterOutagesDoublesAndIsForgotten() {
        observe(0);
        assertThat(IntStream.range(0, 7).map(i -> secondsBadAfterOutage(10)))
                .containsExactly(0, 30, 60, 120, 240, 240, 240);
        assertThat(secondsBadAfterOutage(70)).isZero();
    }

    @Test
    void connectionThatFaltersWhileItRecoversHadOneOutage() {
        observe(0);
        observe(SECOND_NS);
        observe(0);
        assertThat(observe(SECOND_NS)).isFalse();
    }

    @Test
    void relapseOfASlowHostDoublesItsRecoveryTime() {
        assertThat(IntStream.range(0, 6).map(i -> secondsSlowAfter(10))).containsExactly(20, 40, 80, 160, 320, 320);
        assertThat(secondsSlowAfter(60)).isEqualTo(20);
    }

    private int secondsBadAfterOutage(int healthySeconds) {
        IntStream.range(0, healthySeconds).forEach(i -> observe(0));
        int seconds = 0;
        for (boolean bad = observe(2 * SECOND_NS); bad; bad = observe(0)) {
            seconds++;
        }
        return seconds;
    }

    private boolean observe(long endedSilenceNs) {
        nowNs += SECOND_NS;
        outages.observe(new Outages.Observation(false, false, endedSilenceNs, 1, false), nowNs);
        return outages.isUnstable(nowNs);
    }

    private int secondsSlowAfter(int healthySeconds) {
        IntStream.range(0, healthySeconds).forEach(i -> slowness.compare(MS, MS));
        while (!slowness.isSlow()) {
            slowness.compare(500 * MS, MS);
        }
        int seconds = 0;
        for (; slowness.isSlow(); seconds++) {
            slowness.compare(MS, MS);
        }
        return seconds;
    }
}
