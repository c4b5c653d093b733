package io.flotilla.sim.work;

import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.testkit.NoSnapshots;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A canary: a key-value store that answers every fifth read with the key's previous value. Its applied indexes,
 * results and state hashes are correct, so only a check of the clients' history can detect it.
 */
public final class StaleKv implements NoSnapshots.InMemory {
    private static final int LIES_EACH = 5;

    private final KvState state = new KvState();
    private final Map<Integer, String> before = new HashMap<>();
    private int lookups;

    private StaleKv() {}

    /** Creates these state machines, regardless of the shape. */
    public static MachineMaker maker() {
        return (group, replica, disk, stateHash) -> StateMachineFactory.inMemory((g, r) -> {
            StaleKv machine = new StaleKv();
            stateHash.accept(machine.state::stateHash);
            return machine;
        });
    }

    @Override
    public Result update(Command command) {
        int key = KvState.decode(command.copyBytes()).key();
        before.put(key, String.valueOf(state.value(key)));
        return Result.of(state.apply(command));
    }

    @Override
    public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) {
        try {
            state.save(out);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) {
        try {
            state.recover(in);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public @Nullable Object lookup(Object query) {
        String old = before.get(query);
        boolean lie = ++lookups % LIES_EACH == 0 && old != null && !old.equals("null");
        return lie ? old : state.value((Integer) query);
    }
}
