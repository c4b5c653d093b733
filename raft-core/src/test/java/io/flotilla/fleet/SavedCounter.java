package io.flotilla.fleet;

import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.ConcurrentStateMachine;
import io.flotilla.statemachine.OnDiskStateMachine;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachine;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StopSignal;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/** Counts commands, as a machine of each kind, and does what a test says before it writes its state. */
public final class SavedCounter implements StateMachine, ConcurrentStateMachine<Long>, OnDiskStateMachine<Long> {
    /** What a machine does first when it is saved. */
    @FunctionalInterface
    public interface BeforeSave {
        void run(SnapshotFiles files, StopSignal stop) throws Exception;
    }

    private final BeforeSave beforeSave;
    private final AtomicLong count = new AtomicLong();
    /** Commands applied since it was made. */
    private final AtomicLong updates = new AtomicLong();
    /** What was in the file that was added to its snapshot. */
    private volatile String recovered = "";

    private SavedCounter(BeforeSave beforeSave) {
        this.beforeSave = beforeSave;
    }

    public static StateMachineFactory inMemory(BeforeSave beforeSave) {
        return StateMachineFactory.inMemory((group, replica) -> new SavedCounter(beforeSave));
    }

    public static StateMachineFactory concurrent(BeforeSave beforeSave) {
        return StateMachineFactory.concurrent((group, replica) -> new SavedCounter(beforeSave));
    }

    public static StateMachineFactory onDisk(BeforeSave beforeSave) {
        return StateMachineFactory.onDisk((group, replica) -> new SavedCounter(beforeSave));
    }

    @Override
    public long open(StopSignal stop) {
        return 0;
    }

    @Override
    public Result update(Command command) {
        updates.incrementAndGet();
        return Result.of(count.incrementAndGet());
    }

    @Override
    public void update(CommandBatch batch) {
        while (batch.next()) {
            batch.result(update(batch.command()));
        }
    }

    /** "updates", "recovered", or the count. */
    @Override
    public Object lookup(Object query) {
        return query.equals("updates")
                ? (Object) updates.get()
                : query.equals("recovered") ? recovered : (Object) count.get();
    }

    @Override
    public void sync() {
        // never durable
    }

    @Override
    public Long prepareSnapshot() {
        return count.get();
    }

    @Override
    public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) throws Exception {
        saveSnapshot(count.get(), out, files, stop);
    }

    @Override
    public void saveSnapshot(Long context, OutputStream out, SnapshotFiles files, StopSignal stop) throws Exception {
        beforeSave.run(files, stop);
        new DataOutputStream(out).writeLong(context);
    }

    @Override
    public void saveSnapshot(Long context, OutputStream out, StopSignal stop) throws Exception {
        saveSnapshot(context, out, (id, file, metadata) -> {}, stop);
    }

    @Override
    public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws Exception {
        count.set(new DataInputStream(in).readLong());
        for (SnapshotFile file : files) {
            recovered = Files.readString(file.file());
        }
    }

    @Override
    public void recoverFromSnapshot(InputStream in, StopSignal stop) throws Exception {
        recoverFromSnapshot(in, List.of(), stop);
    }

    @Override
    public void close() {
        // nothing is held
    }

    /** Adds a file and deletes it, which the machine may do as soon as it was added. */
    public static BeforeSave adding(Path file, String content) {
        return (files, stop) -> {
            Files.writeString(file, content);
            files.add(1, file, "name".getBytes(StandardCharsets.UTF_8));
            Files.delete(file);
        };
    }
}
