package io.flotilla.fleet;

import io.flotilla.StateHash;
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
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The state machines of one host, which count commands: of any kind, on a disk that outlives them, with a snapshot as
 * large as a test wants, and with the trouble that it makes.
 */
public final class HostCounter {
    /** A hook that the state machine runs first. */
    @FunctionalInterface
    public interface First {
        void run() throws Exception;
    }

    /** Runs before a state machine writes a snapshot. */
    @FunctionalInterface
    public interface BeforeSave {
        void run(SnapshotFiles files, StopSignal stop) throws Exception;
    }

    private static final First NOTHING = () -> {};

    private final StateMachineKind kind;
    private final int padding;
    private volatile boolean writeThrough;

    /** The flush of a database that several counters share; null if this one has its own. */
    private volatile @Nullable Runnable sharedFlush;

    private volatile long[] applied = {0, 0};

    public volatile BeforeSave beforeSave = (files, stop) -> {};
    public volatile First beforeRecovery = NOTHING;
    public volatile Runnable beforeClose = () -> {};
    public volatile First beforePrepare = NOTHING;
    public volatile First beforeSync = NOTHING;
    public volatile First beforeLookup = NOTHING;
    /** Gets the number of commands in the batch. */
    public volatile IntConsumer beforeBatch = commands -> {};

    private volatile Runnable beforeUpdate = () -> {};
    /** The state on disk: the count, and the index of the last command. */
    private volatile long[] synced = {0, 0};

    private final AtomicInteger open = new AtomicInteger();
    private final AtomicInteger recoveries = new AtomicInteger();

    /** @param padding bytes that each snapshot has beside the count */
    public HostCounter(StateMachineKind kind, int padding) {
        this.kind = kind;
        this.padding = padding;
    }

    /** Makes state machines that share no disk, so each starts empty. */
    public static StateMachineFactory fresh(StateMachineKind kind, BeforeSave beforeSave) {
        return factory(kind, () -> {
            HostCounter counter = new HostCounter(kind, 0);
            counter.beforeSave = beforeSave;
            return counter.new Machine();
        });
    }

    public StateMachineFactory factory() {
        return factory(kind, Machine::new);
    }

    public ConcurrentStateMachine<?> newConcurrentMachine() {
        return new Machine();
    }

    public OnDiskStateMachine<?> newOnDiskMachine() {
        return new Machine();
    }

    private static StateMachineFactory factory(StateMachineKind kind, Supplier<Machine> machines) {
        return switch (kind) {
            case IN_MEMORY -> StateMachineFactory.inMemory((group, replica) -> machines.get());
            case CONCURRENT -> StateMachineFactory.concurrent((group, replica) -> machines.get());
            case ON_DISK -> StateMachineFactory.onDisk((group, replica) -> machines.get());
        };
    }

    /** Machines that were made and not closed. */
    public int open() {
        return open.get();
    }

    /** The process has ended, in the middle of whatever its machines did. */
    public void crash() {
        open.set(0);
    }

    /** The data that a crash during a restore may leave on disk. */
    public void tear() {
        synced = new long[] {-5, 1_000_000};
    }

    /** Runs {@code action} whenever a state machine is closed. */
    public void onClose(Runnable action) {
        beforeClose = action;
    }

    /** Runs {@code action} inside the next update, which does not return before the action does. */
    public void duringNextUpdate(Runnable action) {
        beforeUpdate = () -> {
            beforeUpdate = () -> {};
            action.run();
        };
    }

    /** Quarantines an on-disk replica at its next snapshot. */
    public void failPreparingSnapshots() {
        beforePrepare = () -> {
            throw new IllegalStateException("cannot prepare");
        };
    }

    public void failSnapshots() {
        beforeSave = (files, stop) -> {
            throw new IllegalStateException("cannot save");
        };
    }

    /** From now on every restore of a snapshot fails, or works again. */
    public void failRestores(boolean fail) {
        beforeRecovery = !fail
                ? NOTHING
                : () -> {
                    throw new IllegalStateException("cannot restore");
                };
    }

    /** From now on every update is durable at once, so that the state is ahead of its last sync after a crash. */
    public void writeThrough() {
        writeThrough = true;
    }

    /** From now on the durable index is reported, and a sync runs {@code flush}, which must call {@link #flush}. */
    public void shareDatabase(Runnable flush) {
        sharedFlush = flush;
    }

    /** Makes the applied commands durable. */
    public void flush() {
        synced = applied;
    }

    /** How often a machine has recovered from a snapshot. */
    public int recoveries() {
        return recoveries.get();
    }

    private final class Machine implements StateMachine, ConcurrentStateMachine<long[]>, OnDiskStateMachine<long[]> {
        private volatile long[] state = synced;
        /** The commands that this instance has applied; the query "updates" returns their number. */
        private final AtomicInteger updates = new AtomicInteger();
        /** The content of the restored snapshot's added file; the query "recovered" returns it. */
        private volatile String recovered = "";

        Machine() {
            open.incrementAndGet();
            applied = state;
        }

        @Override
        public long open(StopSignal stop) {
            return state[1];
        }

        @Override
        public Result update(Command command) {
            beforeUpdate.run();
            updates.incrementAndGet();
            state = new long[] {state[0] + 1, command.index()};
            applied = state;
            if (writeThrough) {
                synced = state;
            }
            return Result.of(state[0]);
        }

        @Override
        public void update(CommandBatch batch) {
            beforeBatch.accept(batch.count());
            while (batch.next()) {
                batch.result(update(batch.command()));
            }
        }

        @Override
        public Object lookup(Object query) throws Exception {
            beforeLookup.run();
            if (query.equals("updates")) {
                return updates.get();
            }
            if (query.equals("recovered")) {
                return recovered;
            }
            if (StateHash.QUERY.equals(query)) {
                return ByteBuffer.allocate(Long.BYTES).putLong(state[0]).array();
            }
            // A query of four bytes gives the size of the answer, which starts with the count.
            return query instanceof byte[] size && size.length == Integer.BYTES
                    ? ByteBuffer.allocate(ByteBuffer.wrap(size).getInt())
                            .putLong(state[0])
                            .array()
                    : state[0];
        }

        @Override
        public void sync() throws Exception {
            beforeSync.run();
            Runnable flush = sharedFlush;
            if (flush == null) {
                synced = state;
            } else {
                flush.run();
            }
        }

        @Override
        public long durableIndex() {
            return sharedFlush == null ? -1 : synced[1];
        }

        @Override
        public long[] prepareSnapshot() throws Exception {
            beforePrepare.run();
            return state;
        }

        @Override
        public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) throws Exception {
            saveSnapshot(state, out, files, stop);
        }

        @Override
        public void saveSnapshot(long[] context, OutputStream out, StopSignal stop) throws Exception {
            saveSnapshot(context, out, (id, file, metadata) -> {}, stop);
        }

        @Override
        public void saveSnapshot(long[] context, OutputStream out, SnapshotFiles files, StopSignal stop)
                throws Exception {
            beforeSave.run(files, stop);
            DataOutputStream data = new DataOutputStream(out);
            data.writeLong(context[0]);
            if (kind == StateMachineKind.ON_DISK) {
                data.writeLong(context[1]);
            }
            data.write(new byte[padding]);
        }

        @Override
        public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws Exception {
            recoverFromSnapshot(in, stop);
            for (SnapshotFile file : files) {
                recovered = Files.readString(file.file());
            }
        }

        @Override
        public void recoverFromSnapshot(InputStream in, StopSignal stop) throws Exception {
            beforeRecovery.run();
            DataInputStream data = new DataInputStream(in);
            state = new long[] {data.readLong(), kind == StateMachineKind.ON_DISK ? data.readLong() : 0};
            if (kind == StateMachineKind.ON_DISK) {
                synced = state;
            }
            applied = state;
            recoveries.incrementAndGet();
        }

        @Override
        public void close() {
            beforeClose.run();
            open.decrementAndGet();
        }
    }
}
