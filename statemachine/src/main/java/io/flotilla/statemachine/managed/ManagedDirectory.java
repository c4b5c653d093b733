package io.flotilla.statemachine.managed;

import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.DirectoryStateMachine;
import io.flotilla.statemachine.LeaderAware;
import io.flotilla.statemachine.ReserveUse;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.TimedStateMachine;
import io.flotilla.statemachine.directory.Checkpoint;
import io.flotilla.statemachine.directory.GenerationWriter;
import io.flotilla.statemachine.directory.ReplicaDirectory;
import io.flotilla.statemachine.directory.RowLoader;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/**
 * Adapts a {@link DirectoryStateMachine}, with the locking of {@link ManagedOnDisk}. Its snapshot is the packed
 * checkpoint. A restore unpacks that into a new generation, and opens it; {@link #open} need not come first.
 */
public final class ManagedDirectory implements ManagedStateMachine, ManagedStorage {
    private static final int BUFFER_BYTES = 256 << 10;

    private record Instance(DirectoryAdapter adapter, ManagedOnDisk<Checkpoint> managed) {}

    private final ReplicaDirectory directory;
    private final Callable<DirectoryStateMachine> maker;
    private volatile Instance instance;
    private volatile boolean closed;
    /** The result of the instance's {@code open}. */
    private long openedIndex;

    /** @param root an absolute path */
    public ManagedDirectory(Path root, long groupId, long replicaId, Callable<DirectoryStateMachine> maker)
            throws Exception {
        this.directory = new ReplicaDirectory(root, groupId, replicaId);
        this.maker = maker;
        this.instance = newInstance(maker, directory);
    }

    private static Instance newInstance(Callable<DirectoryStateMachine> maker, ReplicaDirectory directory)
            throws Exception {
        DirectoryStateMachine machine = maker.call();
        DirectoryAdapter adapter = new DirectoryAdapter(machine, directory);
        return new Instance(adapter, new ManagedOnDisk<>(adapter, machine));
    }

    @Override
    public StateMachineKind kind() {
        return StateMachineKind.ON_DISK;
    }

    /** Opens the live generation. After a restore, which has done that, it only returns the index that was found. */
    @Override
    public long open(StopSignal stop) throws Exception {
        if (!instance.adapter.isOpened()) {
            openedIndex = instance.managed.open(stop);
        }
        return openedIndex;
    }

    @Override
    public void verify(StopSignal stop) throws Exception {
        instance.adapter.verify(stop);
    }

    @Override
    public @Nullable RowLoader rowLoader() {
        return instance.adapter.rowLoader();
    }

    @Override
    public List<String> warnings() {
        return instance.adapter.warnings();
    }

    @Override
    public List<String> problems() {
        return instance.adapter.problems();
    }

    @Override
    public void onStopping() {
        instance.adapter.onStopping();
    }

    @Override
    public long unflushedBytes() {
        return instance.adapter.unflushedBytes();
    }

    @Override
    public ReserveUse reserveUse(ByteBuffer command) {
        return instance.adapter.reserveUse(command);
    }

    @Override
    public void update(CommandBatch batch) throws Exception {
        instance.managed.update(batch);
    }

    @Override
    public @Nullable Object lookup(Object query) throws Exception {
        return instance.managed.lookup(query);
    }

    @Override
    public boolean updateMayBlock() {
        return instance.managed.updateMayBlock();
    }

    @Override
    public boolean lookupMayBlock(Object query) {
        return instance.managed.lookupMayBlock(query);
    }

    @Override
    public boolean preparesCommands() {
        return instance.managed.preparesCommands();
    }

    @Override
    public @Nullable LeaderAware leaderAware() {
        return instance.managed.leaderAware();
    }

    @Override
    public @Nullable TimedStateMachine timed() {
        return instance.managed.timed();
    }

    @Override
    public void sync() throws Exception {
        instance.managed.sync();
    }

    @Override
    public long durableIndex() {
        return instance.managed.durableIndex();
    }

    @Override
    public Object prepareSnapshot() throws Exception {
        return instance.managed.prepareSnapshot();
    }

    @Override
    public void saveSnapshot(@Nullable Object context, OutputStream out, SnapshotFiles files, StopSignal stop)
            throws Exception {
        instance.managed.saveSnapshot(context, out, files, stop);
    }

    @Override
    public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws Exception {
        if (closed) {
            throw new IllegalStateException("the state machine is closed");
        }
        String generation = unpack(in, stop);
        if (instance.adapter.isOpened()) {
            instance.managed.close();
            instance.adapter.awaitClosed();
            instance = newInstance(maker, directory);
        }
        directory.switchTo(generation);
        open(stop);
    }

    /** Returns the name of a new, durable generation. */
    private String unpack(InputStream in, StopSignal stop) throws Exception {
        String generation = directory.newName("restored");
        try {
            directory.createGeneration(generation);
            try (GenerationWriter writer = new GenerationWriter(directory, generation, rowLoader() != null, () -> {})) {
                byte[] buffer = new byte[BUFFER_BYTES];
                for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
                    stop.throwIfStopped();
                    writer.write(buffer, 0, count);
                }
                writer.finish();
            }
            GenerationWriter.loadRows(directory, generation, rowLoader(), stop);
            return generation;
        } catch (Throwable e) {
            try {
                directory.deleteUnlessLive(generation);
            } catch (IOException notDeleted) {
                e.addSuppressed(notDeleted);
            }
            throw e;
        }
    }

    /** As {@link ManagedStateMachine#close}. If lookups are running, the last of them closes the state machine. */
    @Override
    public void close() throws Exception {
        closed = true;
        instance.managed.close();
    }

    @Override
    public void abandon() throws Exception {
        closed = true;
        instance.adapter.abandon();
    }

    @Override
    public boolean isClosed() {
        return closed;
    }
}
