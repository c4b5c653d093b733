package io.flotilla.sim;

import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.LeaderAware;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.TimedStateMachine;
import io.flotilla.statemachine.managed.ManagedStateMachine;
import java.io.FilterInputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A state machine whose calls take virtual time in proportion to their work. The time passes outside the locks of the
 * wrapped state machine, because waiting for a real lock would stop the simulation.
 */
final class SlowStateMachine implements ManagedStateMachine {
    private final ManagedStateMachine machine;
    private final Shape shape;
    private final Bandwidth snapshots;
    private final LongConsumer block;
    private long unsyncedCommands;

    SlowStateMachine(ManagedStateMachine machine, Shape shape, LongConsumer block) {
        this.machine = machine;
        this.shape = shape;
        this.snapshots = new Bandwidth(shape.get(Setting.SNAPSHOT_KB_PER_S) * 1000);
        this.block = block;
    }

    static boolean isNeeded(Shape shape) {
        return shape.is(Setting.UPDATE_US) || shape.is(Setting.SYNC_US) || shape.is(Setting.SNAPSHOT_KB_PER_S);
    }

    @Override
    public void update(CommandBatch batch) throws Exception {
        unsyncedCommands += batch.count();
        block.accept(batch.count() * shape.get(Setting.UPDATE_US) * 1000);
        machine.update(batch);
    }

    @Override
    public void sync() throws Exception {
        block.accept(unsyncedCommands * shape.get(Setting.SYNC_US) * 1000);
        unsyncedCommands = 0;
        machine.sync();
    }

    @Override
    public long durableIndex() {
        return machine.durableIndex();
    }

    @Override
    public void saveSnapshot(@Nullable Object context, OutputStream out, SnapshotFiles files, StopSignal stop)
            throws Exception {
        CountingOutput counted = new CountingOutput(out);
        machine.saveSnapshot(context, counted, files, stop);
        counted.passTime();
    }

    @Override
    public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws Exception {
        CountingInput counted = new CountingInput(in);
        machine.recoverFromSnapshot(counted, files, stop);
        block.accept(snapshots.durationNs(counted.bytes));
    }

    @Override
    public StateMachineKind kind() {
        return machine.kind();
    }

    @Override
    public long open(StopSignal stop) throws Exception {
        return machine.open(stop);
    }

    @Override
    public @Nullable Object lookup(Object query) throws Exception {
        return machine.lookup(query);
    }

    @Override
    public boolean preparesCommands() {
        return machine.preparesCommands();
    }

    @Override
    public boolean updateMayBlock() {
        return shape.is(Setting.UPDATE_US) || machine.updateMayBlock();
    }

    @Override
    public boolean lookupMayBlock(Object query) {
        return machine.lookupMayBlock(query);
    }

    @Override
    public @Nullable LeaderAware leaderAware() {
        return machine.leaderAware();
    }

    @Override
    public @Nullable TimedStateMachine timed() {
        return machine.timed();
    }

    @Override
    public @Nullable Object prepareSnapshot() throws Exception {
        return machine.prepareSnapshot();
    }

    @Override
    public void close() throws Exception {
        machine.close();
    }

    /** Takes its time in steps, so that the engine sees the progress of a slow save. */
    private final class CountingOutput extends FilterOutputStream {
        private static final int STEP_BYTES = 64 << 10;

        private long bytes;

        CountingOutput(OutputStream out) {
            super(out);
        }

        @Override
        public void write(int value) throws IOException {
            write(new byte[] {(byte) value}, 0, 1);
        }

        @Override
        public void write(byte[] source, int offset, int length) throws IOException {
            for (int done = 0; done < length; ) {
                int part = (int) Math.min(length - done, STEP_BYTES - bytes);
                out.write(source, offset + done, part);
                done += part;
                bytes += part;
                if (bytes == STEP_BYTES) {
                    passTime();
                }
            }
        }

        void passTime() {
            block.accept(snapshots.durationNs(bytes));
            bytes = 0;
        }
    }

    private static final class CountingInput extends FilterInputStream {
        long bytes;

        CountingInput(InputStream in) {
            super(in);
        }

        @Override
        public int read() throws IOException {
            int value = in.read();
            bytes += value < 0 ? 0 : 1;
            return value;
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            int count = in.read(target, offset, length);
            bytes += Math.max(0, count);
            return count;
        }
    }
}
