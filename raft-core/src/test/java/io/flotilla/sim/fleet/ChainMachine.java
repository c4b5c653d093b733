package io.flotilla.sim.fleet;

import io.flotilla.StateHash;
import io.flotilla.request.EngineThreads;
import io.flotilla.sim.check.Invariant;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.ConcurrentStateMachine;
import io.flotilla.statemachine.OnDiskStateMachine;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachine;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.StoppedException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;

/** A state machine of any of the three kinds. It reports each command to the group's {@link History}. */
class ChainMachine implements StateMachine, ConcurrentStateMachine<ChainState>, OnDiskStateMachine<ChainState> {
    final Cluster cluster;
    final FleetHost host;
    final GroupModel group;
    final long process;
    ChainState state = ChainState.EMPTY;
    private final int build;
    private boolean threw;
    private boolean closed;

    ChainMachine(Cluster cluster, FleetHost host, GroupModel group) throws IOException {
        host.application.beforeOpen();
        this.cluster = cluster;
        this.host = host;
        this.group = group;
        this.process = host.process;
        this.build = host.application.build;
    }

    static StateMachineFactory factory(Cluster cluster, FleetHost host, GroupModel group) {
        StateMachineFactory.Maker<ChainMachine> maker = (groupId, replicaId) -> cluster.settings.timers()
                ? new TimedChainMachine(cluster, host, group)
                : new ChainMachine(cluster, host, group);
        return switch (group.kind) {
            case IN_MEMORY -> StateMachineFactory.inMemory(maker);
            case CONCURRENT -> StateMachineFactory.concurrent(maker);
            case ON_DISK -> StateMachineFactory.onDisk(maker);
        };
    }

    @Override
    public long open(StopSignal stop) {
        state = host.application.disk.getOrDefault(group.id, ChainState.EMPTY);
        group.versions.requireKnown(build, state);
        return state.index();
    }

    @Override
    public Result update(Command command) {
        long commandId = command.buffer().getLong(command.offset(), ByteOrder.BIG_ENDIAN);
        cluster.commands.requireWhole(command.copyBytes(), "state machine");
        cluster.commands.onApplied(group.id, commandId, command);
        apply(commandId, command);
        return new Result(state.count(), ResultData.of(cluster.settings, commandId));
    }

    void apply(long commandId, Command command) {
        requireOpen("update");
        requireIntact("update");
        if (host.process == process && host.application.failsUpdate(group.id)) {
            threw = true;
            throw new Application.UpdateFailure();
        }
        state = state.next(commandId, command.index(), command.timeMs());
        group.history.onApplied(host, commandId, state);
        group.versions.onApplied(build, commandId, command.applicationVersion(), state);
        group.leaderships.onApplied(commandId, command.term(), state);
    }

    @Override
    public void update(CommandBatch batch) {
        while (batch.next()) {
            batch.result(update(batch.command()));
        }
        if (group.kind == StateMachineKind.ON_DISK && cluster.numbers.chance(20)) {
            sync(); // the page cache may reach the disk at any time
        }
    }

    @Override
    public Object lookup(Object query) {
        if (closed) {
            throw new IllegalStateException("the state machine is closed");
        }
        requireIntact("lookup");
        if (query instanceof byte[] timed && timed.length == Long.BYTES) {
            cluster.world
                    .facts()
                    .onLookup(
                            cluster.world.host(host.number),
                            group.id,
                            ByteBuffer.wrap(timed).getLong());
        }
        byte[] view = state.encode();
        if (!query.equals(StateHash.QUERY) || group.kind == StateMachineKind.IN_MEMORY) {
            return view;
        }
        return (StateHash) stop -> {
            requireOpen("a hash");
            host.application.takeTime(stop, "slow hash");
            return view;
        };
    }

    @Override
    public void sync() {
        if (host.process == process) {
            host.application.disk.put(group.id, state);
        }
    }

    /** Two thirds of the replicas report the flushes that {@link #update} makes at random. */
    @Override
    public long durableIndex() {
        if ((group.id + host.number) % 3 == 0) {
            return -1;
        }
        long index =
                host.application.disk.getOrDefault(group.id, ChainState.EMPTY).index();
        if (index > 0 && index < state.index()) {
            cluster.reach("durable index behind the state");
        }
        return index;
    }

    @Override
    public ChainState prepareSnapshot() {
        requireOpen("a snapshot");
        return state;
    }

    @Override
    public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) throws IOException {
        saveSnapshot(prepareSnapshot(), out, stop);
    }

    @Override
    public void saveSnapshot(ChainState view, OutputStream out, SnapshotFiles files, StopSignal stop)
            throws IOException {
        saveSnapshot(view, out, stop);
    }

    @Override
    public void saveSnapshot(ChainState view, OutputStream out, StopSignal stop) throws IOException {
        if (cluster.saveMs > 0 && group.kind == StateMachineKind.ON_DISK) {
            cluster.reach("slow snapshot");
            EngineThreads.unmarkCurrentThread(); // this thread also runs the application's events meanwhile
            cluster.stage.runUntil(stop::isStopped, cluster.saveMs);
        }
        out.write(view.encode());
        out.write(new byte[cluster.settings.isFinite() ? 20_000 : 0]); // several chunks
    }

    @Override
    public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop)
            throws IOException, StoppedException {
        ChainState restored = ChainState.decode(in.readAllBytes());
        host.application.beforeRestore(stop);
        group.history.requireKnown(restored, host + " restores");
        group.versions.requireKnown(build, restored);
        state = restored;
        cluster.reach("snapshot restored");
        cluster.onRestored.accept(group, host);
    }

    @Override
    public void recoverFromSnapshot(InputStream in, StopSignal stop) throws IOException, StoppedException {
        recoverFromSnapshot(in, List.of(), stop);
        sync();
    }

    @Override
    public void close() {
        requireOpen("close");
        closed = true;
    }

    private void requireIntact(String call) {
        cluster.require(
                !threw,
                Invariant.FAILED_STATE,
                () -> host + " runs " + call + " on a state machine of " + group + " that has thrown");
    }

    void requireOpen(String call) {
        cluster.require(
                !closed, Invariant.BOUNDED, () -> host + " runs " + call + " on a closed state machine of " + group);
    }
}
