package io.flotilla.fleet.placement;

import static io.flotilla.engine.runtime.InternalLimits.PRODUCTION;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.fleet.Fleet;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A drain also moves the leaders that fall asleep after their first attempt. */
class SleepingDrainTest {
    private static long ledByFirstHost(Fleet groups) {
        return groups.ids()
                .filter(group -> groups.stage.host("h1").leader(group).replicaId() == 1)
                .count();
    }

    @Test
    @Tag("long")
    @Tag("virtual")
    @Tag("release")
    void drainMovesAllLeadersIfAPeerHasJustCrashed() {
        Fleet groups = Fleet.manyGroups(9_000, PRODUCTION);
        groups.stage.runFor(12_000);
        groups.stage.setDelays(200);
        groups.stage.crash("h3");

        CompletableFuture<List<Long>> left = groups.stage.host("h1").drain(Duration.ofMinutes(2));
        groups.poll(left::isDone, 120_000);

        assertThat(left.join()).isEmpty();
    }

    @Test
    void leadersSleepWhileNoPeerCanTakeThemAndMoveOnceOneCan() {
        Fleet groups = Fleet.manyGroups(30, PRODUCTION);
        for (String host : List.of("h2", "h3", "h1")) {
            groups.poll(groups.stage.host(host).drain(TIMEOUT)::isDone, 11_000);
        }
        groups.stage.runFor(15_000);
        long steps = groups.counter("steps");
        groups.stage.runFor(10_000);
        assertThat(groups.counter("steps")).isEqualTo(steps);
        assertThat(ledByFirstHost(groups)).isEqualTo(30);

        groups.stage.host("h2").undrain();
        groups.stage.runFor(30_000);

        assertThat(ledByFirstHost(groups)).isZero();
    }
}
