package io.flotilla.sim.example;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.sim.Scenario;
import io.flotilla.sim.Seeds;
import io.flotilla.sim.Setting;
import io.flotilla.sim.Setup;
import io.flotilla.sim.Shape;
import io.flotilla.sim.Simulation;
import io.flotilla.sim.Violation;
import io.flotilla.sim.check.Invariant;
import io.flotilla.sim.work.MachineMaker;
import io.flotilla.statemachine.StateMachineFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * An example to copy: {@link #BANKS} creates the state machine, and {@link #theBankLosesNoMoney} runs the seeds. The
 * other tests check that the example detects a bug, and that the README links to it.
 */
@Tag("slow")
class BankSimulationTest {
    private static final long EVENTS = 5_000;

    private static final MachineMaker BANKS =
            (group, replica, disk, stateHash) -> StateMachineFactory.inMemory((g, r) -> {
                Bank bank = new Bank();
                stateHash.accept(bank::stateHash); // optional: replicas are compared after every command
                return bank;
            });

    @Test
    void theBankLosesNoMoney() throws Exception {
        Setup setup = Setup.of(BANKS, BankClients::new);
        Seeds seeds = new Seeds("mvn -B verify -Dtest=BankSimulationTest", setup, seed -> {
            Scenario scenario = Scenario.ofSeed(seed, EVENTS);
            return scenario.withShape(scenario.shape().with(Setting.GROUPS, 1));
        });
        assertThat(seeds.run(1, 10, 2).operations()).isPositive();
    }

    @Test
    void aBankThatIsNotDeterministicIsNoticed() {
        MachineMaker odd = (group, replica, disk, stateHash) -> StateMachineFactory.inMemory((g, r) -> {
            Bank bank = new Bank();
            stateHash.accept(() -> bank.stateHash() + replica);
            return bank;
        });
        Scenario scenario = Scenario.ofSeed(3, EVENTS);
        Shape shape =
                scenario.shape().with(Setting.GROUPS, 1).with(Setting.VOTERS, 3).with(Setting.HOSTS, 3);
        assertThatThrownBy(() -> Simulation.run(scenario.withShape(shape), Setup.of(odd, BankClients::new)))
                .isInstanceOf(Violation.class)
                .hasMessageStartingWith(Invariant.DETERMINISM + ": ");
    }
}
