package io.flotilla.example.chaos.service;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class HealthWatchTest {
    private final AtomicLong clockNs = new AtomicLong();

    @Test
    void failingKeyWithoutAProblemIsAViolation() {
        HealthWatch watch = watch(0);
        watch.probe("k");
        watch.probe("k");
        assertThatThrownBy(() -> watch.finish(2)).hasMessageContaining("k has failed for 30 s");
    }

    @Test
    void problemOfASettledClusterIsAViolation() {
        HealthWatch watch = watch(1);
        watch.probe("k");
        watch.probe("k");
        assertThatThrownBy(() -> watch.finish(2)).hasMessageContaining("has settled");
    }

    private HealthWatch watch(double problems) {
        return new HealthWatch(
                key -> false, () -> List.of(0.0, problems), () -> clockNs.addAndGet(TimeUnit.SECONDS.toNanos(31)));
    }
}
