package io.flotilla.sim.example;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.sim.Scenario;
import io.flotilla.sim.Seeds;
import io.flotilla.sim.Setting;
import io.flotilla.sim.Setup;
import io.flotilla.sim.work.MachineMaker;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.LeaderAware;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachine;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.TimedStateMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The simulator runs the timers and leader callbacks of a user's state machine, and compares replicas after each timer.
 */
@Tag("long")
@Tag("virtual")
class TimerSimulationTest {
    private final AtomicLong fired = new AtomicLong();
    private final AtomicLong stops = new AtomicLong();

    @Test
    void replicasAgreeOnTimeAndTimers() throws Exception {
        MachineMaker banks = (group, replica, disk, stateHash) -> StateMachineFactory.inMemory((g, r) -> {
            TimedBank machine = new TimedBank();
            stateHash.accept(() -> machine.bank.stateHash() + 31 * machine.timeMs + machine.deadlineMs);
            return machine;
        });
        Seeds seeds = new Seeds("mvn -B verify -Dtest=TimerSimulationTest", Setup.of(banks, BankClients::new), seed -> {
            Scenario scenario = Scenario.ofSeed(seed, 5_000);
            return scenario.withShape(scenario.shape().with(Setting.GROUPS, 1));
        });
        assertThat(seeds.run(1, Integer.getInteger("sim.seeds", 20), 2).operations())
                .isPositive();
        assertThat(fired).hasPositiveValue();
        assertThat(stops).hasPositiveValue();
    }

    /** A bank that sets a timer after a transfer. */
    private final class TimedBank implements StateMachine, TimedStateMachine, LeaderAware {
        private final Bank bank = new Bank();
        private long timeMs;
        private long deadlineMs = NO_DEADLINE;

        @Override
        public Result update(Command command) {
            timeMs = command.timeMs();
            deadlineMs = Math.min(deadlineMs, timeMs + 100);
            return bank.update(command);
        }

        @Override
        public void onTimer(Command timer) {
            timeMs = timer.timeMs();
            if (deadlineMs <= timeMs) {
                deadlineMs = NO_DEADLINE;
                fired.incrementAndGet();
            }
        }

        @Override
        public long lastTimeMs() {
            return timeMs;
        }

        @Override
        public long nextDeadlineMs() {
            return deadlineMs;
        }

        @Override
        public void onLeaderStart(long term) {}

        @Override
        public void onLeaderStop(long term) {
            stops.incrementAndGet();
        }

        @Override
        public Object lookup(Object query) {
            return bank.lookup(query);
        }

        @Override
        public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) throws Exception {
            DataOutputStream data = new DataOutputStream(out);
            data.writeLong(timeMs);
            data.writeLong(deadlineMs);
            bank.saveSnapshot(out, files, stop);
        }

        @Override
        public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws Exception {
            DataInputStream data = new DataInputStream(in);
            timeMs = data.readLong();
            deadlineMs = data.readLong();
            bank.recoverFromSnapshot(in, files, stop);
        }
    }
}
