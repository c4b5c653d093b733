package io.flotilla.progress;

import static io.flotilla.progress.Deployment.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ProblemKind;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.SnapshotLimits;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.fleet.HostCounter;
import io.flotilla.sim.Setting;
import io.flotilla.sim.Shape;
import io.flotilla.statemachine.StateMachineKind;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A new host fetches the small snapshots of many groups. Times are virtual. */
@Tag("long")
@Tag("virtual")
class SmallSnapshotsTest {
    private static final int GROUPS = 120;
    private static final SnapshotLimits CHOSEN = new SnapshotLimits(1, 2, Long.MAX_VALUE);
    private static final Shape FAR = Deployment.FAST.with(Setting.ROUND_TRIP_US, 150_000);

    @Test
    void manyTravelAtOnceUnlessTheApplicationHasChosenCounts() {
        long chosenMs = addHost(FAR, CHOSEN, 50);

        assertThat(chosenMs).isGreaterThan(GROUPS / 2 * 150);
        assertThat(addHost(FAR, SnapshotLimits.DEFAULT, 50)).isLessThan(chosenMs / 3);
    }

    /** 64 of these at once would need half a minute, and time out. */
    @Test
    void thinLinkLosesNoTransfer() {
        Shape thin = FAR.with(Setting.LINK_KBIT, 4_000);

        assertThat(addHost(thin, SnapshotLimits.DEFAULT, 250_000)).isLessThan(addHost(thin, CHOSEN, 250_000) * 11 / 10);
    }

    private static long addHost(Shape shape, SnapshotLimits limits, int stateBytes) {
        try (Deployment hosts = new Deployment(
                shape,
                GROUPS,
                EngineConfig.DEFAULT,
                InternalLimits.PRODUCTION,
                () -> new HostCounter(StateMachineKind.IN_MEMORY, stateBytes))) {
            hosts.stage.setSnapshotLimits(limits);
            hosts.stop(4);
            hosts.start(4);
            hosts.await(hosts.burst(4 * GROUPS, 16));
            hosts.groupIds().forEach(group -> hosts.await(hosts.host(1).snapshot(group, TIMEOUT)));
            hosts.stage.runFor(5_000);
            long startMs = hosts.stage.nowMs();

            var added = CompletableFuture.allOf(hosts.groupIds()
                    .mapToObj(group -> hosts.host(1).addMember(group, "h4", "", TIMEOUT))
                    .toArray(CompletableFuture[]::new));
            while (!added.isDone()) {
                hosts.stage.runFor(200);
                assertThat(hosts.host(4).health().problemsOf(ProblemKind.TRANSFER_FAILED))
                        .isEmpty();
            }

            assertThat(added).isCompleted();
            assertThat(hosts.restores(4)).isEqualTo(GROUPS);
            return hosts.stage.nowMs() - startMs;
        }
    }
}
