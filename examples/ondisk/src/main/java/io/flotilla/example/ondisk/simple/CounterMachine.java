package io.flotilla.example.ondisk.simple;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.Gson;
import com.google.gson.JsonParseException;
import io.flotilla.example.ondisk.node.DiskMap;
import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.OnDiskStateMachine;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.StorageFullException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * On-disk counters. An on-disk state machine persists its state atomically with the index of the last applied command.
 * At startup, the engine reads that index and replays the later commands.
 */
final class CounterMachine implements OnDiskStateMachine<DiskMap.Snapshot> {
    private static final Gson JSON = new Gson();

    /** Maps each key to its count, as decimal text. */
    private final DiskMap counters;

    /** A JSON command that adds the unsigned {@code val} to the counter {@code key}. */
    record Add(@Nullable String key, String val) {
        byte[] encode() {
            return JSON.toJson(this).getBytes(UTF_8);
        }
    }

    CounterMachine(Path directory) throws IOException {
        counters = DiskMap.open(directory);
    }

    /** Returns the applied index, after which the engine resumes. */
    @Override
    public long open(StopSignal stop) {
        return counters.appliedIndex();
    }

    /** An update reads the previous count, which may be on disk. */
    @Override
    public boolean updateMayBlock() {
        return true;
    }

    @Override
    public boolean lookupMayBlock(Object query) {
        return true;
    }

    /**
     * Applies commands. The state and results must be deterministic, so they may depend only on the commands. An
     * invalid command is already in the log, so it gets an error result; an exception would quarantine this replica.
     */
    @Override
    public void update(CommandBatch batch) {
        while (batch.next()) {
            String command = new String(batch.command().copyBytes(), UTF_8);
            try {
                add(JSON.fromJson(command, Add.class));
                batch.result(batch.command().length());
            } catch (JsonParseException | IllegalArgumentException e) {
                batch.result(Result.of(("invalid add command: " + e.getMessage()).getBytes(UTF_8)));
            }
        }
        counters.applied(batch.lastIndex());
    }

    private void add(@Nullable Add command) {
        if (command == null || command.key() == null || command.val() == null) {
            throw new IllegalArgumentException("key and val are required");
        }
        byte[] key = command.key().getBytes(UTF_8);
        byte[] before = counters.get(key); // sees the earlier commands of the batch
        long old = before == null ? 0 : Long.parseUnsignedLong(new String(before, UTF_8));
        long sum = old + Long.parseUnsignedLong(command.val());
        if (Long.compareUnsigned(sum, old) < 0) {
            throw new IllegalArgumentException("the counter would exceed 64 bits");
        }
        counters.put(key, Long.toUnsignedString(sum).getBytes(UTF_8));
    }

    /** Returns a counter in decimal, or null. Any thread may call it at any time; after closing, it throws. */
    @Override
    public @Nullable String lookup(Object query) {
        byte[] found = counters.get(((String) query).getBytes(UTF_8));
        return found == null ? null : new String(found, UTF_8);
    }

    /**
     * Makes applied commands durable. The engine calls it periodically, and keeps the commands in the log until then.
     */
    @Override
    public void sync() throws StorageFullException {
        counters.sync();
    }

    /** Captures the current state. It must be quick, because updates wait. */
    @Override
    public DiskMap.Snapshot prepareSnapshot() throws StorageFullException {
        return counters.snapshot();
    }

    /** Streams the captured state to a lagging replica, while updates continue. */
    @Override
    public void saveSnapshot(DiskMap.Snapshot context, OutputStream out, StopSignal stop) throws Exception {
        counters.save(context, out, stop);
    }

    /** Installs a snapshot atomically and durably. */
    @Override
    public void recoverFromSnapshot(InputStream in, StopSignal stop) throws Exception {
        counters.recover(in, stop);
    }

    @Override
    public void close() {
        counters.close();
    }
}
