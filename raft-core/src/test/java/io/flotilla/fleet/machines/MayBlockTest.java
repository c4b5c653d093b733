package io.flotilla.fleet.machines;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.Routing;
import io.flotilla.config.EngineConfig;
import io.flotilla.fleet.SoloHost;
import io.flotilla.fleet.StubMachine;
import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.StateMachineFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * With {@code applyWithStep}, state machines run on the step worker's thread, except for the calls that they declare as
 * blocking.
 */
class MayBlockTest {
    private static final String STEP = "step";
    private static final String APPLY = "apply";

    private final Machine machine = new Machine();
    private final SoloHost solo = new SoloHost(EngineConfig.DEFAULT.withApplyWithStep(true), null)
            .start(1, StateMachineFactory.onDisk((group, replica) -> machine));

    @AfterEach
    void close() {
        solo.close();
    }

    @Test
    void nonBlockingCallsRunOnTheStepWorker() {
        propose();

        assertThat(machine.updatedBy).contains(STEP);
        assertThat(read()).contains(STEP);
    }

    @Test
    void anUpdateThatMayBlockRunsOnAnApplyWorkerAndTheNextOneFollowsIt() {
        machine.updateMayBlock = true;
        long first = propose();
        assertThat(machine.updatedBy).contains(APPLY);

        machine.updateMayBlock = false;
        assertThat(propose()).isGreaterThan(first);
        assertThat(machine.updatedBy).contains(STEP);
    }

    @Test
    void aLookupThatMayBlockRunsOnAnApplyWorker() {
        machine.lookupMayBlock = true;

        assertThat(read()).contains(APPLY);
    }

    private long propose() {
        return solo.host
                .propose(1, new byte[1], SoloHost.TIMEOUT, Routing.FORWARD)
                .join()
                .index();
    }

    private String read() {
        return String.valueOf(solo.host.read(1, "who", SoloHost.TIMEOUT).join());
    }

    /** Notes the threads that call it. */
    private static final class Machine extends StubMachine {
        private volatile boolean updateMayBlock;
        private volatile boolean lookupMayBlock;
        private volatile String updatedBy = "";

        @Override
        public boolean updateMayBlock() {
            return updateMayBlock;
        }

        @Override
        public void update(CommandBatch batch) {
            super.update(batch);
            updatedBy = Thread.currentThread().getName();
        }

        @Override
        public boolean lookupMayBlock(Object query) {
            return lookupMayBlock;
        }

        @Override
        public Object lookup(Object query) {
            return Thread.currentThread().getName();
        }
    }
}
