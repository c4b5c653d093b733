package io.flotilla.fleet.machines;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.fleet.CatchUpScenario;
import io.flotilla.fleet.Fleet;
import io.flotilla.sim.OneStepWorker;
import io.flotilla.statemachine.StateMachineKind;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A replica's old state machine does no more work once its successor exists. */
class MachineOverlapTest {
    private final CatchUpScenario late = new CatchUpScenario(StateMachineKind.ON_DISK, 0).started();

    private void leaveRunningThirdBehind() {
        late.stage.partition(List.of("h3"), List.of("h1", "h2"));
        long lastIndex = late.info(3).lastIndex();
        late.write(44);
        // The snapshots show that the state is smaller than the log.
        late.sim.await(late.host(1).snapshot(1, Fleet.LONG));
        late.sim.await(late.host(2).snapshot(1, Fleet.LONG));
        late.await(() -> late.info(1).firstIndex() > lastIndex + 1);
        late.stage.heal();
    }

    @BeforeEach
    void leadOnFirstHost() {
        late.sim.await(late.host(1).transferLeadership(1, 1, Fleet.LONG));
    }

    /** The worker learns in one iteration that an update has returned and that the snapshot is complete. */
    @Test
    @OneStepWorker
    void retiredReplicaAppliesNothingMore() {
        late.stage.runFor(12_000);
        late.stage.hang("h3", "apply-0", "apply-1", "transfer-0", "transfer-1", "transfer-2");
        for (int i = 0; i < 2; i++) {
            late.propose(1, 1);
            late.stage.runFor(300);
        }
        leaveRunningThirdBehind();
        late.stage.runFor(3_000);
        late.stage.hang("h3", "step-0");
        late.stage.runFor(10);

        late.stage.hang("h3", "apply-0", "apply-1");
        late.stage.runFor(1_000);

        assertThat(late.info(3).role()).isEqualTo("installing");
        assertThat(late.machine(3).recoveries())
                .as("recoveries while work for the old instance is queued")
                .isZero();
        late.stage.hang("h3");
        late.awaitCaughtUp(3);
    }

    @Test
    void installWaitsForALookupInTheOldInstance() {
        leaveRunningThirdBehind();
        late.machine(3).beforeLookup = () -> late.stage.runFor(5_000);

        late.host(3).staleRead(1, "count");

        assertThat(late.info(3).role()).isEqualTo("installing");
        assertThat(late.machine(3).recoveries()).isZero();
        late.machine(3).beforeLookup = () -> {};
        late.awaitCaughtUp(3);
    }

    @Test
    void restartIsRefusedUntilALookupHasReturned() {
        List<CompletableFuture<?>> stops = new ArrayList<>();
        late.machine(3).beforeLookup = () -> {
            stops.add(late.host(3).groups().stopReplica(1));
            late.stage.runFor(1_000);
            assertThatThrownBy(
                            () -> late.host(3).startReplica(1, late.machine(3).factory()))
                    .isInstanceOf(FlotillaException.InvalidRequest.class);
        };

        late.host(3).staleRead(1, "count");

        assertThat(stops.get(0)).isCompleted();
    }

    @Test
    void removalClosesTheStateMachine() {
        late.sim.await(late.host(1).groups().removeMember(1, "h3", Fleet.LONG));
        late.stage.runFor(1_000);
        assertThat(late.machine(3).open()).isZero();
    }
}
