package io.flotilla.sim.work;

import io.flotilla.sim.SimHost;
import io.flotilla.sim.check.Chain;
import io.flotilla.sim.check.Facts;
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
import io.flotilla.statemachine.managed.ManagedStateMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Wraps a state machine of any kind, and reports each applied command and its result to the {@link Facts}. */
public final class WatchedMachine implements StateMachine, ConcurrentStateMachine<Object>, OnDiskStateMachine<Object> {
    private final Facts facts;
    private final long group;
    private final MachineDisk disk;
    private final WatchedBatch batch = new WatchedBatch(this);
    private @Nullable ManagedStateMachine machine;
    private final Consumer<MachineCall> before;
    private LongSupplier stateHash = () -> 0;
    private boolean changing;
    private long replica;

    private WatchedMachine(Facts facts, long group, MachineDisk disk, Consumer<MachineCall> before) {
        this.disk = disk;
        this.facts = facts;
        this.group = group;
        this.before = before;
    }

    /**
     * Returns a factory of the same kind that wraps the state machine. The replica id is learned when that is created.
     *
     * @param before runs at the start of each call, which fails if this throws
     */
    public static StateMachineFactory watch(
            SimHost host, Facts facts, MachineMaker maker, long group, Consumer<MachineCall> before) {
        WatchedMachine watched =
                new WatchedMachine(facts, group, host.machines().disk(group), before);
        StateMachineFactory real =
                maker.make(group, host.replicaOf(group), watched.disk, hash -> watched.stateHash = hash);
        return watched.around(real, replica -> facts.onStart(host, group, replica));
    }

    /** As above, for an initial member with a known replica id. */
    public static StateMachineFactory watch(
            Facts facts, MachineMaker maker, long group, long replica, MachineDisk disk, Consumer<MachineCall> before) {
        WatchedMachine watched = new WatchedMachine(facts, group, disk, before);
        StateMachineFactory real = maker.make(group, replica, disk, hash -> watched.stateHash = hash);
        return watched.around(real, founder -> facts.onStart(group, founder));
    }

    private StateMachineFactory around(StateMachineFactory real, LongConsumer onStart) {
        StateMachineFactory.Maker<Object> make = (g, r) -> {
            replica = r;
            onStart.accept(r);
            if (real.kind() != StateMachineKind.ON_DISK) {
                before.accept(MachineCall.OPEN); // the other kinds have no open call
            }
            machine = real.make(g, r);
            facts.onMachineMade(group, r);
            return OptionalInterfaces.of(this, machine());
        };
        return switch (real.kind()) {
            case IN_MEMORY -> StateMachineFactory.inMemory((g, r) -> (StateMachine) make.make(g, r));
            case CONCURRENT -> StateMachineFactory.concurrent((g, r) -> (ConcurrentStateMachine<?>) make.make(g, r));
            case ON_DISK -> StateMachineFactory.onDisk((g, r) -> (OnDiskStateMachine<?>) make.make(g, r));
        };
    }

    private ManagedStateMachine machine() {
        return Objects.requireNonNull(machine, "made by the factory");
    }

    void applied(long index, long command, long answer) {
        facts.onApply(group, replica, index, command, stateHash.getAsLong(), answer);
    }

    /** Hash of an answer; never 0. */
    static long hashOf(long value, byte @Nullable [] data) {
        long hash = value * 31 + (data == null ? 7 : java.util.Arrays.hashCode(data));
        return hash == 0 ? 1 : hash;
    }

    static long hashOf(Command command) {
        return Chain.hashOf(command.buffer(), command.offset(), command.length());
    }

    @Override
    public long open(StopSignal stop) throws Exception {
        before.accept(MachineCall.OPEN);
        long index = machine().open(stop);
        facts.onMachineOpen(group, replica, index);
        return index;
    }

    @Override
    public Result update(Command command) throws Exception {
        change(MachineCall.UPDATE);
        batch.wrapOne(command);
        machine().update(batch);
        return batch.end();
    }

    @Override
    public void update(CommandBatch commands) throws Exception {
        change(MachineCall.UPDATE);
        batch.wrap(commands);
        machine().update(batch);
        if (machine().kind() == StateMachineKind.ON_DISK) {
            disk.onUpdated();
        }
        batch.end();
    }

    /** Runs the hook of a call during which the state machine must not be closed. */
    private void change(MachineCall call) {
        changing = true;
        try {
            before.accept(call);
        } finally {
            changing = false;
        }
    }

    @Override
    public @Nullable Object lookup(Object query) throws Exception {
        before.accept(MachineCall.LOOKUP);
        if (query instanceof Question question) {
            question.answeredAt(facts.group(group).replica(replica).applied());
            return machine().lookup(question.query());
        }
        return machine().lookup(query);
    }

    @Override
    public void sync() throws Exception {
        change(MachineCall.SYNC);
        machine().sync();
    }

    /** A captured state, and the last command in it. */
    private record Captured(long applied, @Nullable Object context) {}

    @Override
    public Object prepareSnapshot() throws Exception {
        return new Captured(applied(), machine().prepareSnapshot());
    }

    private long applied() {
        return facts.group(group).replica(replica).applied();
    }

    @Override
    public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) throws Exception {
        save(new Captured(applied(), null), out, files, stop);
    }

    @Override
    public void saveSnapshot(Object context, OutputStream out, SnapshotFiles files, StopSignal stop) throws Exception {
        save((Captured) context, out, files, stop);
    }

    @Override
    public void saveSnapshot(Object context, OutputStream out, StopSignal stop) throws Exception {
        save(
                (Captured) context,
                out,
                (id, file, metadata) -> {
                    throw new UnsupportedOperationException("machines on disk have no snapshot files");
                },
                stop);
    }

    private void save(Captured captured, OutputStream out, SnapshotFiles files, StopSignal stop) throws Exception {
        before.accept(MachineCall.SAVE);
        new DataOutputStream(out).writeLong(captured.applied);
        machine().saveSnapshot(captured.context, out, files, stop);
    }

    @Override
    public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws Exception {
        long applied = new DataInputStream(in).readLong();
        machine().recoverFromSnapshot(in, files, stop);
        facts.onMachineOpen(group, replica, applied);
    }

    @Override
    public void recoverFromSnapshot(InputStream in, StopSignal stop) throws Exception {
        recoverFromSnapshot(in, List.of(), stop);
    }

    @Override
    public void close() throws Exception {
        facts.onMachineClosing(group, replica, changing);
        facts.onMachineClose(group, replica);
        machine().close();
        before.accept(MachineCall.CLOSE);
    }
}
