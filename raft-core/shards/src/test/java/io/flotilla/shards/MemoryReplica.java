package io.flotilla.shards;

import io.flotilla.rocksdb.RocksDbStateMachine;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.LeaderAware;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachine;
import io.flotilla.statemachine.StopSignal;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Runs one of the module's state machines on a {@link MemoryStore}. */
final class MemoryReplica implements StateMachine, LeaderAware {
    private final RocksDbStateMachine machine;
    private MemoryStore store = new MemoryStore();

    MemoryReplica(RocksDbStateMachine machine) {
        this.machine = machine;
    }

    @Override
    public Result update(Command command) throws Exception {
        return machine.update(command, store);
    }

    @Override
    public @Nullable Object lookup(Object query) throws Exception {
        return machine.lookup(query, store);
    }

    @Override
    public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) throws IOException {
        out.write(MemoryStore.encode(store));
    }

    @Override
    public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws IOException {
        store = MemoryStore.decode(in.readAllBytes());
    }

    @Override
    public void onLeaderStart(long term) throws Exception {
        ((LeaderAware) machine).onLeaderStart(term);
    }

    @Override
    public void onLeaderStop(long term) throws Exception {
        ((LeaderAware) machine).onLeaderStop(term);
    }
}
