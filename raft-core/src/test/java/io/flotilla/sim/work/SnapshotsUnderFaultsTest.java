package io.flotilla.sim.work;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.sim.Scenario;
import io.flotilla.sim.Seeds;
import io.flotilla.sim.Setting;
import io.flotilla.sim.Setup;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachine;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StopSignal;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** With low thresholds, in-memory state machines take and restore many snapshots while faults are injected. */
@Tag("long")
@Tag("virtual")
class SnapshotsUnderFaultsTest {
    private static final long EVENTS = 4_000;
    private static final int SEEDS = 5;

    private final AtomicInteger saves = new AtomicInteger();
    private final AtomicInteger recoveries = new AtomicInteger();

    @Test
    void seedsSaveAndRecoverMachinesInMemory() throws Exception {
        Setup setup = Setup.of(
                (group, replica, disk, stateHash) -> StateMachineFactory.inMemory((g, r) -> {
                    KvMachines.InMemory machine = new KvMachines.InMemory();
                    stateHash.accept(machine::stateHash);
                    return new Counted(machine);
                }),
                KvWorkload::new);
        new Seeds(
                        "mvn -B verify -pl raft-core -am -Dtest=SnapshotsUnderFaultsTest"
                                + " -Dsurefire.failIfNoSpecifiedTests=false",
                        setup,
                        SnapshotsUnderFaultsTest::scenario)
                .run(1, SEEDS, 1);
        System.out.println("in " + SEEDS + " storms " + saves + " saves and " + recoveries + " recoveries");
        assertThat(saves).hasValueGreaterThan(10 * SEEDS);
        assertThat(recoveries).hasValueGreaterThan(2 * SEEDS);
    }

    private static Scenario scenario(long seed) {
        Scenario drawn = Scenario.ofSeed(seed, EVENTS);
        return new Scenario(
                seed, drawn.shape().with(Setting.MACHINE, 0).with(Setting.SNAPSHOT_BYTES, 500), drawn.faults());
    }

    /** Counts snapshots and restores. */
    private final class Counted implements StateMachine {
        private final KvMachines.InMemory machine;

        Counted(KvMachines.InMemory machine) {
            this.machine = machine;
        }

        @Override
        public Result update(Command command) {
            return machine.update(command);
        }

        @Override
        public @Nullable Object lookup(Object query) {
            return machine.lookup(query);
        }

        @Override
        public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) throws IOException {
            machine.saveSnapshot(out, files, stop);
            saves.incrementAndGet();
        }

        @Override
        public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws IOException {
            machine.recoverFromSnapshot(in, files, stop);
            recoveries.incrementAndGet();
        }
    }
}
