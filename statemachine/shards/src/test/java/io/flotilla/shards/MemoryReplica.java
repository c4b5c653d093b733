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
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/** Runs one of the module's state machines on a {@link MemoryStore}. */
final class MemoryReplica implements StateMachine, LeaderAware {
    /** The query for the whole store. */
    static final byte DUMP = 99;

    /** Surrounds each update. It must be deterministic. */
    @FunctionalInterface
    interface Around {
        Result update(long group, Command command, MemoryStore store, Callable<Result> update) throws Exception;
    }

    private final long group;
    private final RocksDbStateMachine machine;
    private final Around around;
    private MemoryStore store = new MemoryStore();

    MemoryReplica(long group, RocksDbStateMachine machine, Around around) {
        this.group = group;
        this.machine = machine;
        this.around = around;
    }

    @Override
    public Result update(Command command) throws Exception {
        return around.update(group, command, store, () -> machine.update(command, store));
    }

    @Override
    public @Nullable Object lookup(Object query) throws Exception {
        return query instanceof byte[] bytes && bytes.length == 1 && bytes[0] == DUMP
                ? store.encode()
                : machine.lookup(query, store);
    }

    @Override
    public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) throws IOException {
        out.write(store.encode());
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
