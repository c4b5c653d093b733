package io.flotilla.integration.manual;

import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.testkit.DirectoryStateMachineContract;
import java.nio.file.Path;

/** The manual's state machine in a directory passes the contract. */
class ManualTest extends DirectoryStateMachineContract {
    @Override
    protected StateMachineFactory factory(Path directory) {
        return StateMachineFactory.inDirectory(directory, (group, replica) -> new FileTotal());
    }

    @Override
    protected byte[] command(int number) {
        return new byte[] {(byte) number};
    }

    @Override
    protected Object query(int number) {
        return "total";
    }
}
