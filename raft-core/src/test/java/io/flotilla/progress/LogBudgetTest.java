package io.flotilla.progress;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.config.EngineConfig;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.fleet.HostCounter;
import io.flotilla.sim.Setting;
import io.flotilla.sim.Shape;
import io.flotilla.statemachine.StateMachineKind;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** One budget bounds the logs of a host, and lagging members keep their log within it. */
@Tag("long")
@Tag("virtual")
class LogBudgetTest {
    private static final int BUDGET = 4 << 20;
    private static final EngineConfig SMALL = EngineConfig.DEFAULT.withLogBudgetBytes(BUDGET);
    private static final int STATE_BYTES = 400_000;

    /** Saving a snapshot takes 40 s, which is longer than a pin holds without progress. */
    private static final Shape SLOW_SNAPSHOTS = Deployment.FAST.with(Setting.SNAPSHOT_KB_PER_S, 10);

    private static Deployment deploy(int groups, EngineConfig engine, StateMachineKind kind) {
        return new Deployment(
                Deployment.FAST, groups, engine, InternalLimits.PRODUCTION, () -> new HostCounter(kind, 0));
    }

    private static Deployment largeGroups(Shape shape, int groups, EngineConfig engine) {
        return new Deployment(
                shape,
                groups,
                engine,
                InternalLimits.PRODUCTION.withLaggingLogBytes(10_000),
                () -> new HostCounter(StateMachineKind.ON_DISK, STATE_BYTES));
    }

    private static CompletableFuture<?> addAfterCompaction(Deployment hosts) {
        assertThat(hosts.runUntil(() -> hosts.host(1).info(1).firstIndex() > 5, 30_000))
                .isTrue();
        return hosts.host(1).addMember(1, "h4", "", Deployment.TIMEOUT);
    }

    @ParameterizedTest
    @EnumSource(StateMachineKind.class)
    void logsOfManyGroupsStayWithinTheBudgetWithAndWithoutAHostDown(StateMachineKind kind) {
        try (Deployment hosts = deploy(20, SMALL.withWorkers(3, 2), kind)) {
            hosts.load(1, 50, 16_000);
            hosts.runUntil(() -> false, 15_000);
            assertThat(hosts.restores(2) + hosts.restores(3)).isZero();
            hosts.stop(3);
            hosts.runUntil(() -> false, 20_000);
            hosts.start(3);

            assertThat(hosts.runUntil(() -> hosts.lag(3) <= 2, 60_000)).isTrue();
            assertThat(hosts.peakLogBytes()).isBetween(BUDGET / 3L, (long) BUDGET);
            assertThat(hosts.host(1).info().logBudget().budgetBytes()).isEqualTo(BUDGET);
            assertThat(hosts.finish(true, 1, 1).failedWrites()).isZero();
        }
    }

    @Test
    void indexOfTheLogStaysWithinTheMemoryLimitWhileAHostIsDown() {
        int memory = 2 << 20;
        try (Deployment hosts =
                deploy(100, EngineConfig.DEFAULT.withMaxBytesInMemory(memory), StateMachineKind.ON_DISK)) {
            hosts.stop(3);
            for (int round = 0; round < 500; round++) {
                hosts.await(hosts.burst(100, 1));
                hosts.stage.runFor(20);
            }

            for (int host = 1; host <= 2; host++) {
                assertThat(hosts.host(host).info().groups().stream()
                                .mapToLong(group -> group.lastIndex() - group.firstIndex())
                                .sum())
                        .isLessThan(memory / 64);
            }
        }
    }

    @Test
    void sleepingGroupsGiveUpTheLogFromBeforeARestart() {
        try (Deployment hosts = deploy(2, SMALL, StateMachineKind.ON_DISK)) {
            hosts.stop(3);
            for (int i = 0; i < 18; i++) {
                hosts.await(hosts.writes.send(hosts.host(1), 2, 100_000));
            }
            hosts.stage.runFor(10_000);
            hosts.stop(2);
            hosts.start(2);
            hosts.stage.runFor(30_000);
            assertThat(hosts.host(2).info().logBudget().usedBytes()).isBetween(1_800_000L, 1_810_000L);

            for (int i = 0; i < 6; i++) {
                hosts.await(hosts.writes.send(hosts.host(1), 1, 100_000));
            }
            hosts.stage.runFor(2_000);

            assertThat(hosts.host(2).info(2).firstIndex()).isGreaterThan(18);
            assertThat(hosts.host(2).info(1).firstIndex()).isLessThan(5);
        }
    }

    @Test
    void shortRestartNeedsNoSnapshot() {
        try (Deployment hosts = largeGroups(Deployment.FAST, 1, EngineConfig.DEFAULT)) {
            hosts.load(1, 10, 16_000);
            hosts.stop(3);
            hosts.stage.runFor(30_000);
            hosts.start(3);

            assertThat(hosts.runUntil(() -> hosts.lag(3) == 0, 5_000)).isTrue();
            assertThat(hosts.restores(3)).isZero();
        }
    }

    @Test
    void transferKeepsItsLogWhileTheLogForAHostThatIsDownIsFreed() {
        try (Deployment hosts = largeGroups(SLOW_SNAPSHOTS, 4, SMALL)) {
            hosts.load(1, 10, 16_000);
            CompletableFuture<?> added = addAfterCompaction(hosts);
            hosts.stop(3);
            hosts.runUntil(() -> false, 35_000);
            assertThat(hosts.host(1).info().logBudget().pinnedBytes()).isGreaterThan(1_000_000);

            assertThat(hosts.runUntil(added::isDone, 55_000)).isTrue();
            assertThat(added).isCompleted();
            assertThat(hosts.host(1).info().counters()).containsEntry("snapshots", 1L);
            assertThat(hosts.peakLogBytes()).isLessThan(BUDGET);
        }
    }

    @Test
    void healthReportsATransferThatTheBudgetCannotHold() {
        try (Deployment hosts = largeGroups(SLOW_SNAPSHOTS, 1, SMALL)) {
            hosts.load(1, 10, 16_000);
            CompletableFuture<?> added = addAfterCompaction(hosts);
            hosts.runUntil(() -> false, 50_000);

            assertThat(hosts.host(1).health().problemsOf(ProblemKind.TRANSFER_OVER_BUDGET))
                    .singleElement()
                    .returns("h4", Problem::host)
                    .asString()
                    .contains("logBudgetBytes");
            assertThat(hosts.peakLogBytes()).isLessThan(BUDGET);
            hosts.writes.stop();
            hosts.await(added);
            assertThat(hosts.runUntil(() -> hosts.host(1).health().problems().isEmpty(), 5_000))
                    .isTrue();
        }
    }

    @Test
    void healthReportsAMemberThatIsSlowerThanTheWrites() {
        try (Deployment hosts = largeGroups(Deployment.FAST, 1, EngineConfig.DEFAULT)) {
            hosts.stage.world().network().setBandwidth(4, 1_000);
            hosts.load(1, 10, 16_000);
            var unused = addAfterCompaction(hosts);

            assertThat(hosts.runUntil(() -> hosts.host(1).health().has(ProblemKind.CANNOT_CATCH_UP), 60_000))
                    .isTrue();
        }
    }

    @Test
    void healthReportsALogThatCannotBeFreed() {
        try (Deployment hosts = deploy(1, SMALL, StateMachineKind.IN_MEMORY)) {
            hosts.stage.snapshots("h2").setFull(true);
            hosts.load(1, 10, 20_000);
            assertThat(hosts.runUntil(() -> hosts.host(2).health().has(ProblemKind.LOG_OVER_BUDGET), 60_000))
                    .isTrue();

            hosts.stage.snapshots("h2").setFull(false);

            assertThat(hosts.runUntil(() -> hosts.host(2).health().problems().isEmpty(), 60_000))
                    .isTrue();
        }
    }
}
