package io.flotilla.example.tutorial;

import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachine;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StopSignal;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;

/** Adds up the bytes of its commands. */
final class Counter implements StateMachine {
    static final StateMachineFactory FACTORY = StateMachineFactory.inMemory((group, replica) -> new Counter());
    private long total;

    @Override
    public Result update(Command command) {
        for (byte amount : command.copyBytes()) {
            total += amount;
        }
        return Result.of(total);
    }

    @Override
    public Object lookup(Object query) {
        return total;
    }

    @Override
    public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) throws IOException {
        new DataOutputStream(out).writeLong(total);
    }

    @Override
    public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws IOException {
        total = new DataInputStream(in).readLong();
    }
}
