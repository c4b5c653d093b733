package io.flotilla.progress;

import static io.flotilla.progress.Deployment.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.config.EngineConfig;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.fleet.HostCounter;
import io.flotilla.sim.Setting;
import io.flotilla.statemachine.StateMachineKind;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A member is sent a snapshot only if its log is expensive to keep, and then only one. */
@Tag("slow")
class LaggingLogTest {
    private static final int BUDGET = 4 << 20;
    private static final EngineConfig SMALL = EngineConfig.DEFAULT.withLogBudgetBytes(BUDGET);
    private static final InternalLimits CHEAP_TRANSFERS = InternalLimits.PRODUCTION.withLaggingLogBytes(10_000);

    /** The counters of group 1 on h1 to h3, then those of group 2, and so on. */
    private final List<HostCounter> counters = new ArrayList<>();

    private HostCounter newCounter(StateMachineKind kind, int stateBytes) {
        HostCounter counter = new HostCounter(kind, stateBytes);
        counters.add(counter);
        return counter;
    }

    /**
     * Group 1 has 3 MB of state, and writes 1 KB during the restart. Group 2 has no state, and keeps the log at its
     * target.
     */
    @Test
    void shortRestartNeedsNoSnapshotOfALargeGroupNextToABusyOne() {
        try (Deployment hosts = new Deployment(
                Deployment.FAST,
                2,
                SMALL,
                InternalLimits.PRODUCTION,
                () -> counters.size() < 3
                        ? newCounter(StateMachineKind.ON_DISK, 3_000_000)
                        : newCounter(StateMachineKind.IN_MEMORY, 0))) {
            hosts.await(hosts.host(1).snapshot(1, TIMEOUT));
            hosts.writes.atRate(2, number -> {
                var unused = hosts.writes.send(hosts.host(1), 1, 10);
                unused = hosts.writes.send(hosts.host(1), 2, 30_000);
            });
            hosts.stage.runFor(25_000);
            hosts.stop(3);
            hosts.stage.runFor(15_000);
            hosts.start(3);

            assertThat(hosts.runUntil(() -> hosts.lag(3) == 0, 30_000)).isTrue();
            assertThat(counters.get(2).recoveries())
                    .as("snapshots of group 1 on h3")
                    .isZero();
        }
    }

    @ParameterizedTest(name = "others restart: {0}")
    @ValueSource(booleans = {false, true})
    void oldSnapshotDoesNotMakeAnOnDiskStateCountAsSmall(boolean othersRestart) {
        try (Deployment hosts = new Deployment(
                Deployment.FAST,
                1,
                EngineConfig.DEFAULT,
                CHEAP_TRANSFERS,
                () -> newCounter(StateMachineKind.ON_DISK, 0))) {
            hosts.await(hosts.host(1).snapshot(1, TIMEOUT));
            hosts.await(hosts.host(2).snapshot(1, TIMEOUT));
            hosts.await(hosts.burst(100, 16_000));
            hosts.stage.runFor(15_000);
            hosts.stop(3);
            for (int host = 1; othersRestart && host <= 2; host++) {
                hosts.stop(host);
                hosts.start(host);
            }
            hosts.await(hosts.burst(10, 16_000));
            hosts.stage.runFor(15_000);
            hosts.start(3);

            assertThat(hosts.runUntil(() -> hosts.lag(3) == 0, 30_000)).isTrue();
            assertThat(hosts.restores(3)).isZero();
        }
    }

    @ParameterizedTest(name = "{0} hung groups")
    @ValueSource(ints = {0, 3})
    void hungGroupsDoNotDelayTheSyncsOfABusyGroup(int hung) {
        try (Deployment hosts = new Deployment(
                Deployment.FAST.with(Setting.UPDATE_US, 1),
                4,
                SMALL,
                InternalLimits.PRODUCTION,
                () -> newCounter(StateMachineKind.ON_DISK, 0))) {
            hosts.await(hosts.burst(4, 10));
            hosts.stage.runFor(200);
            for (int group = 2; group <= 1 + hung; group++) {
                counters.get(3 * group - 1).duringNextUpdate(() -> hosts.stage.block("h3", CostlyHosts.HOUR_MS));
            }
            hosts.await(hosts.burst(4, 10));
            hosts.writes.atRate(20, number -> {
                var unused = hosts.writes.send(hosts.host(1), 1, 40_000);
            });
            hosts.runUntil(() -> false, 40_000);

            assertThat(hosts.peakLogBytes()).isLessThan(BUDGET);
        }
    }
}
