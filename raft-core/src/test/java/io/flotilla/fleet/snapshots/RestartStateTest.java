package io.flotilla.fleet.snapshots;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.fleet.HostCounter;
import io.flotilla.sim.Stage;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.testkit.CounterMachine;
import java.io.IOException;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** The state that a replica keeps across restarts, and the effects of losing it. */
class RestartStateTest {
    private static final GroupConfig ALONE = GroupConfig.founding(1, 1, Map.of(1L, "h1"));

    private final Stage stage = new Stage(2, 5, EngineConfig.DEFAULT);
    private final Fleet sim = Fleet.on(stage, 1);
    private final HostCounter onDisk = new HostCounter(StateMachineKind.ON_DISK, 0);

    private void startAlone(GroupConfig group, StateMachineFactory factory) {
        NodeHost host = stage.start("h1");
        sim.bootstrapAlone("h1", 1, () -> host.startReplica(group, factory));
    }

    private void restart(StateMachineFactory factory) {
        stage.crash("h1");
        stage.start("h1").startReplica(1, factory);
    }

    private @Nullable Object count() {
        return sim.await(sim.host(1).read(1, "count", Fleet.MEDIUM));
    }

    private void snapshotAndCompact() {
        stage.runFor(16_000);
        sim.await(sim.host(1).snapshot(1, Fleet.MEDIUM));
    }

    @Test
    void idleOnDiskGroupRestartsAfterRepeatedSnapshots() {
        startAlone(ALONE, onDisk.factory());
        sim.await(sim.propose(1, 1, "only command"));

        for (int i = 0; i < 4; i++) {
            snapshotAndCompact();
            restart(onDisk.factory());
            assertThat(count()).isEqualTo(1L);
        }
        assertThat(onDisk.recoveries()).isZero();
    }

    @Test
    void onDiskStateBehindTheLogIsRestoredEvenIfTheFirstAttemptIsTorn() {
        startAlone(ALONE, onDisk.factory());
        sim.await(sim.propose(1, 1, "only command"));
        snapshotAndCompact();
        HostCounter behind = new HostCounter(StateMachineKind.ON_DISK, 0);
        behind.beforeRecovery = () -> {
            behind.tear();
            throw new IOException("torn");
        };
        assertThatThrownBy(() -> restart(behind.factory())).hasMessageContaining("torn");

        behind.beforeRecovery = () -> {};
        restart(behind.factory());

        assertThat(count()).isEqualTo(1L);
        assertThat(behind.open()).isEqualTo(1);
    }

    @Test
    void settingsOfTheLastStartAreKept() {
        StateMachineFactory factory = new HostCounter(StateMachineKind.IN_MEMORY, 0).factory();
        startAlone(ALONE.withSnapshotAfter(20, 1 << 20), factory);
        sim.awaitReady();
        restart(factory);
        assertThat(snapshotsAfterWrites()).isGreaterThanOrEqualTo(4);

        sim.await(sim.host(1).groups().stopReplica(1));
        sim.host(1).startReplica(ALONE, factory);
        sim.awaitReady();
        restart(factory);
        assertThat(snapshotsAfterWrites()).isZero();
    }

    private long snapshotsAfterWrites() {
        for (int i = 0; i < 100; i++) {
            sim.await(sim.propose(1, 1, "write"));
        }
        return sim.host(1).info().counters().getOrDefault("snapshots", -1L);
    }

    @Test
    void wipedHostThatBootstrapsAgainIsDisabledDurably() {
        stage.start("h1").startReplica(ALONE, CounterMachine.factory());
        stage.start("h2").startReplica(GroupConfig.joining(1), CounterMachine.factory());
        sim.await(sim.host(1).addMember(1, "h2", "", Fleet.MEDIUM));
        stage.crash("h1");
        stage.wipe("h1");
        stage.crash("h2"); // a peer that is up or listed would prevent the bootstrap

        startAlone(ALONE, CounterMachine.factory());
        stage.start("h2").startReplica(GroupConfig.joining(1), CounterMachine.factory());
        stage.runFor(3_000);
        assertThat(sim.host(1).health().live()).isFalse();

        stage.crash("h2");
        stage.crash("h1");
        stage.start("h1").startReplica(ALONE, CounterMachine.factory());
        assertThat(sim.failure(sim.propose(1, 1, "write")))
                .hasMessageContaining("move the data directory aside, and rejoin");
        assertThatThrownBy(() -> sim.localCount(1, 1)).isInstanceOf(FlotillaException.Unavailable.class);
    }
}
