package io.flotilla.rsm;

import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachine;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StopSignal;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;

/** The empty state of a witness. Its snapshots hold only an index and a membership, and let its log be compacted. */
public final class WitnessMachine implements StateMachine {
    public static final StateMachineFactory FACTORY =
            StateMachineFactory.inMemory((group, replica) -> new WitnessMachine());

    private WitnessMachine() {}

    @Override
    public Result update(Command command) {
        throw new IllegalStateException("a witness received the payload of entry " + command.index());
    }

    @Override
    public Object lookup(Object query) {
        throw new IllegalStateException("a witness has no state");
    }

    @Override
    public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) {}

    @Override
    public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) {}
}
