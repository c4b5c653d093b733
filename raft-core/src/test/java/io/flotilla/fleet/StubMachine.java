package io.flotilla.fleet;

import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.ConcurrentStateMachine;
import io.flotilla.statemachine.OnDiskStateMachine;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachine;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StopSignal;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import java.util.function.Function;

/**
 * A state machine of any kind that has no state. A test overrides the calls that it is about. For one with state, see
 * {@link HostCounter}.
 */
public class StubMachine implements StateMachine, ConcurrentStateMachine<String>, OnDiskStateMachine<String> {
    /** Makes in-memory state machines that run {@code script} for each command. */
    public static StateMachineFactory inMemory(Function<Command, Result> script) {
        return StateMachineFactory.inMemory((group, replica) -> new StubMachine() {
            @Override
            public Result update(Command command) {
                return script.apply(command);
            }
        });
    }

    @Override
    public long open(StopSignal stop) {
        return 0;
    }

    @Override
    public Result update(Command command) {
        return Result.of(0);
    }

    @Override
    public void update(CommandBatch batch) {
        while (batch.next()) {
            batch.result(update(batch.command()));
        }
    }

    @Override
    public Object lookup(Object query) {
        return query;
    }

    @Override
    public String prepareSnapshot() {
        return "";
    }

    @Override
    public void sync() {}

    @Override
    public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) {}

    @Override
    public void saveSnapshot(String view, OutputStream out, SnapshotFiles files, StopSignal stop) {}

    @Override
    public void saveSnapshot(String view, OutputStream out, StopSignal stop) {}

    @Override
    public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) {}

    @Override
    public void recoverFromSnapshot(InputStream in, StopSignal stop) {}

    @Override
    public void close() {}
}
