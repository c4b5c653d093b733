package io.flotilla.example.benchmark;

import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.testkit.StateMachineContract;
import java.nio.file.Path;

/**
 * The on-disk counting machine must pass the contract, because the log is compacted up to the index that it reports.
 */
final class DurableCountingMachineTest extends StateMachineContract {
    @Override
    protected StateMachineFactory factory(Path directory) {
        return StateMachineFactory.onDisk((group, replica) -> new DurableCountingMachine(directory.resolve("count")));
    }

    @Override
    protected byte[] command(int number) {
        return new byte[] {(byte) number};
    }

    @Override
    protected Object query(int number) {
        return "count";
    }
}
