package io.flotilla.sim.work;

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
import org.jspecify.annotations.Nullable;

/**
 * Canaries: key-value stores that mishandle every fifth command. All replicas do so alike, so only a check of the
 * clients' history can detect it.
 */
public final class OddKv implements StateMachine {
    private static final int ODD_EACH = 5;

    /** The injected bug. */
    public enum Oddity {
        APPLIES_TWICE,
        SKIPS,
        /** The result is that of the command before. */
        ANSWERS_ANOTHER
    }

    private final Oddity oddity;
    private final KvState state = new KvState();
    private long before = KvState.NO_ANSWER;
    private int commands;

    private OddKv(Oddity oddity) {
        this.oddity = oddity;
    }

    /** Creates these state machines, regardless of the shape. */
    public static MachineMaker maker(Oddity oddity) {
        return (group, replica, disk, stateHash) -> StateMachineFactory.inMemory((g, r) -> {
            OddKv machine = new OddKv(oddity);
            stateHash.accept(machine.state::stateHash);
            return machine;
        });
    }

    @Override
    public Result update(Command command) {
        boolean odd = ++commands % ODD_EACH == 0;
        if (odd && oddity == Oddity.SKIPS) {
            return KvState.resultOf(before);
        }
        long answer = state.apply(command);
        if (odd && oddity == Oddity.APPLIES_TWICE) {
            state.apply(command);
        }
        long given = odd && oddity == Oddity.ANSWERS_ANOTHER ? before : answer;
        before = answer;
        return KvState.resultOf(given);
    }

    @Override
    public @Nullable Object lookup(Object query) {
        return state.value((Integer) query);
    }

    @Override
    public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) throws IOException {
        DataOutputStream data = new DataOutputStream(out);
        data.writeInt(commands);
        data.writeLong(before);
        state.save(out);
    }

    @Override
    public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws IOException {
        DataInputStream data = new DataInputStream(in);
        commands = data.readInt();
        before = data.readLong();
        state.recover(in);
    }

    @Override
    public void close() {}
}
