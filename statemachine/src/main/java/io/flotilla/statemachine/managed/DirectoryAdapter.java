package io.flotilla.statemachine.managed;

import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.DirectoryStateMachine;
import io.flotilla.statemachine.OnDiskStateMachine;
import io.flotilla.statemachine.ReserveUse;
import io.flotilla.statemachine.SnapshotAbortedException;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.directory.Checkpoint;
import io.flotilla.statemachine.directory.DirectoryArchive;
import io.flotilla.statemachine.directory.ReplicaDirectory;
import io.flotilla.statemachine.directory.RowLoader;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Presents one instance of a {@link DirectoryStateMachine} as an {@link OnDiskStateMachine}. If lookups are running
 * when it is closed, the last of them closes the instance, because a lookup on a closed native handle crashes the JVM.
 */
final class DirectoryAdapter implements OnDiskStateMachine<Checkpoint> {
    private final DirectoryStateMachine machine;
    private final ReplicaDirectory directory;
    /** The number of running lookups, plus one until the adapter is closed. */
    private final AtomicInteger users = new AtomicInteger(1);

    private final CountDownLatch closed = new CountDownLatch(1);
    private volatile boolean opened;

    DirectoryAdapter(DirectoryStateMachine machine, ReplicaDirectory directory) {
        this.machine = machine;
        this.directory = directory;
    }

    boolean isOpened() {
        return opened;
    }

    @Override
    public long open(StopSignal stop) throws Exception {
        long index = machine.open(directory.openLive(), stop);
        opened = true;
        try {
            directory.deleteLeftovers();
        } catch (IOException e) {
            // leftovers only take space, and the next start tries again
        }
        return index;
    }

    void verify(StopSignal stop) throws Exception {
        machine.verify(stop);
    }

    @Nullable
    RowLoader rowLoader() {
        return machine instanceof RowLoader loader ? loader : null;
    }

    List<String> warnings() {
        return machine.warnings();
    }

    long unflushedBytes() {
        try {
            return Math.max(0, machine.unflushedBytes());
        } catch (RuntimeException e) {
            return 0; // the reserve covers it
        }
    }

    ReserveUse reserveUse(ByteBuffer command) {
        try {
            return Objects.requireNonNullElse(machine.reserveUse(command), ReserveUse.NONE);
        } catch (Throwable e) { // user code may throw anything, for example for a malformed command
            return ReserveUse.NONE;
        }
    }

    void onStopping() {
        try {
            machine.onStopping();
        } catch (RuntimeException e) {
            // the stop then waits for the running calls
        }
    }

    List<String> problems() {
        try {
            return List.copyOf(machine.problems());
        } catch (RuntimeException e) {
            return List.of("cannot report its problems: " + e);
        }
    }

    @Override
    public void update(CommandBatch batch) throws Exception {
        machine.update(batch);
    }

    @Override
    public @Nullable Object lookup(Object query) throws Exception {
        if (!opened || !tryEnter()) {
            throw new IllegalStateException("the state machine is not open");
        }
        LookupHold hold = LookupHold.enter(this::close);
        try {
            return machine.lookup(query);
        } finally {
            hold.leave();
        }
    }

    private boolean tryEnter() {
        return users.getAndUpdate(count -> count == 0 ? 0 : count + 1) > 0;
    }

    @Override
    public boolean updateMayBlock() {
        return users.get() > 0 && machine.updateMayBlock();
    }

    @Override
    public boolean lookupMayBlock(Object query) {
        if (!opened || !tryEnter()) {
            return false;
        }
        try {
            return machine.lookupMayBlock(query);
        } finally {
            try {
                close();
            } catch (Exception e) {
                // the replica has stopped, and nobody waits for the result of this close
            }
        }
    }

    @Override
    public void sync() throws Exception {
        machine.sync();
    }

    @Override
    public long durableIndex() {
        return machine.durableIndex();
    }

    /** Syncs first. A failed checkpoint then loses nothing, and no recovery ever needs a checkpoint. */
    @Override
    public Checkpoint prepareSnapshot() throws Exception {
        machine.sync();
        Path target = directory.path().resolve(directory.newName("checkpoint"));
        Checkpoint checkpoint = new Checkpoint(machine, target);
        try {
            machine.checkpoint(target);
            return checkpoint;
        } catch (Throwable e) { // user code may throw anything
            SnapshotAbortedException aborted = new SnapshotAbortedException("the checkpoint failed: " + e);
            aborted.initCause(e);
            try {
                checkpoint.delete();
            } catch (IOException notDeleted) {
                aborted.addSuppressed(notDeleted);
            }
            throw aborted;
        }
    }

    @Override
    public void saveSnapshot(Checkpoint checkpoint, OutputStream out, StopSignal stop) throws Exception {
        try (DirectoryArchive.Reader reader = checkpoint.finish(stop).newReader()) {
            reader.transferTo(out);
        } finally {
            checkpoint.delete();
        }
    }

    @Override
    public void recoverFromSnapshot(InputStream in, StopSignal stop) {
        throw new IllegalStateException("a restore needs a new instance, which ManagedDirectory makes");
    }

    /** Gives up one use, and closes the instance after the last. */
    @Override
    public void close() throws Exception {
        if (users.decrementAndGet() == 0) {
            closeInstance();
        }
    }

    /** Closes the instance although calls may be suspended in it. They must never continue. */
    void abandon() throws Exception {
        if (users.getAndSet(0) > 0) {
            closeInstance();
        }
    }

    private void closeInstance() throws Exception {
        try {
            machine.close();
        } finally {
            closed.countDown();
        }
    }

    void awaitClosed() throws InterruptedException {
        closed.await();
    }
}
