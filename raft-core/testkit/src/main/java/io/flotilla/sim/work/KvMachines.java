package io.flotilla.sim.work;

import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.ConcurrentStateMachine;
import io.flotilla.statemachine.OnDiskStateMachine;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachine;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.StorageFullException;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The map of {@link KvState} as a state machine of each kind. */
final class KvMachines {
    private KvMachines() {}

    private static void answer(CommandBatch batch, long answer) {
        if (answer != KvState.NO_ANSWER) {
            batch.result(KvState.resultOf(answer));
        }
    }

    /** In memory. */
    static final class InMemory implements StateMachine {
        private final KvState state = new KvState();

        @Override
        public Result update(Command command) {
            return KvState.resultOf(state.apply(command));
        }

        @Override
        public @Nullable Object lookup(Object query) {
            return state.value((Integer) query);
        }

        @Override
        public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) throws IOException {
            state.save(out);
        }

        @Override
        public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws IOException {
            state.recover(in);
        }

        long stateHash() {
            return state.stateHash();
        }
    }

    /** In memory, with concurrent reads. */
    static final class Concurrent implements ConcurrentStateMachine<KvState> {
        private final KvState state = new KvState();

        @Override
        public void update(CommandBatch batch) {
            while (batch.next()) {
                answer(batch, state.apply(batch.command()));
            }
        }

        @Override
        public @Nullable Object lookup(Object query) {
            return state.value((Integer) query);
        }

        @Override
        public KvState prepareSnapshot() {
            return state.copy();
        }

        @Override
        public void saveSnapshot(KvState context, OutputStream out, SnapshotFiles files, StopSignal stop)
                throws IOException {
            context.save(out);
        }

        @Override
        public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws IOException {
            state.recover(in);
        }

        long stateHash() {
            return state.stateHash();
        }
    }

    /** On a {@link MachineDisk}. Its snapshot is that disk's records. */
    static final class OnDisk implements OnDiskStateMachine<List<MachineDisk.Entry>> {
        private final MachineDisk disk;
        private final KvState state = new KvState();

        OnDisk(MachineDisk disk) {
            this.disk = disk;
        }

        @Override
        public long open(StopSignal stop) {
            int whole = 0;
            for (MachineDisk.Entry entry : disk.entries()) {
                if (!SealedRecord.isWhole(entry)) {
                    break;
                }
                state.apply(SealedRecord.content(entry));
                whole++;
            }
            disk.cut(whole);
            return disk.lastIndex();
        }

        @Override
        public void update(CommandBatch batch) {
            while (batch.next()) {
                Command command = batch.command();
                disk.append(command.index(), SealedRecord.seal(command.index(), command.copyBytes()));
                answer(batch, state.apply(command));
            }
        }

        @Override
        public void sync() throws IOException, StorageFullException {
            disk.sync();
        }

        @Override
        public List<MachineDisk.Entry> prepareSnapshot() {
            return List.copyOf(disk.entries());
        }

        @Override
        public void saveSnapshot(List<MachineDisk.Entry> context, OutputStream out, StopSignal stop)
                throws IOException {
            DataOutputStream data = new DataOutputStream(out);
            data.writeInt(context.size());
            for (MachineDisk.Entry entry : context) {
                data.writeLong(entry.index());
                data.writeInt(entry.bytes().length);
                data.write(entry.bytes());
            }
        }

        @Override
        public void recoverFromSnapshot(InputStream in, StopSignal stop) throws IOException, StorageFullException {
            DataInputStream data = new DataInputStream(in);
            disk.cut(0);
            for (int left = data.readInt(); left > 0; left--) {
                disk.append(data.readLong(), data.readNBytes(data.readInt()));
            }
            state.clear();
            open(stop);
            disk.sync();
        }

        @Override
        public @Nullable Object lookup(Object query) {
            return state.value((Integer) query);
        }

        long stateHash() {
            return state.stateHash();
        }
    }
}
