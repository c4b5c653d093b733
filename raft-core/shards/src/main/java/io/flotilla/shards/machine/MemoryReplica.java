package io.flotilla.shards.machine;

import io.flotilla.StateHash;
import io.flotilla.rocksdb.RocksDbStateMachine;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.LeaderAware;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachine;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.TimedStateMachine;
import io.flotilla.statemachine.managed.Preparing;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Runs one of the module's state machines on a {@link MemoryStore}. */
public final class MemoryReplica implements StateMachine, TimedStateMachine, LeaderAware, Preparing {
    private final RocksDbStateMachine machine;
    private MemoryStore store = new MemoryStore();
    private long timeMs;

    private MemoryReplica(RocksDbStateMachine machine) {
        this.machine = machine;
    }

    public static StateMachineFactory factory(StateMachineFactory.Maker<RocksDbStateMachine> maker) {
        return StateMachineFactory.inMemory((group, replica) -> new MemoryReplica(maker.make(group, replica)));
    }

    @Override
    public Result update(Command command) throws Exception {
        begin(command);
        return machine.update(command, store);
    }

    @Override
    public @Nullable Object lookup(Object query) throws Exception {
        return StateHash.QUERY.equals(query) ? RowKeys.sha256(MemoryStore.encode(store)) : machine.lookup(query, store);
    }

    @Override
    public boolean preparesCommands() {
        return Preparing.isUsedBy(machine);
    }

    @Override
    public void onTimer(Command timer) throws Exception {
        begin(timer);
        ((RocksDbStateMachine.Timed) machine).onTimer(timer, store);
    }

    @Override
    public long lastTimeMs() {
        return timeMs;
    }

    @Override
    public long nextDeadlineMs() {
        return machine instanceof RocksDbStateMachine.Timed timed ? timed.nextDeadlineMs(store) : NO_DEADLINE;
    }

    @Override
    public boolean startsTimeAutomatically() {
        return machine instanceof RocksDbStateMachine.Timed timed && timed.startsTimeAutomatically();
    }

    @Override
    public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) throws IOException {
        new DataOutputStream(out).writeLong(timeMs);
        out.write(MemoryStore.encode(store));
    }

    @Override
    public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws IOException {
        timeMs = new DataInputStream(in).readLong();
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

    private void begin(Command entry) {
        timeMs = entry.timeMs();
        store.beginEntry();
    }
}
