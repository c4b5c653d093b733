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
 * Counters, on disk. A state machine of this kind keeps its state itself, and with it the index of the last command in the state; both change
 * together. The engine asks for the index at the start, and gives the commands behind it again.
 */
final class CounterMachine implements OnDiskStateMachine<DiskMap.Snapshot> {
    private static final Gson JSON = new Gson();

    /** Key to decimal text. */
    private final DiskMap counters;

    /** What a command says, in JSON: add {@code val}, which is unsigned, to the counter {@code key}. */
    record Add(@Nullable String key, String val) {
        byte[] encode() {
            return JSON.toJson(this).getBytes(UTF_8);
        }
    }

    CounterMachine(Path directory) throws IOException {
        counters = DiskMap.open(directory);
    }

    /** Where the state has come to: the engine goes on behind it. */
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
     * Applies commands. Every replica must come to the same state and the same results, so they may depend on nothing but the commands. A command that
     * makes no sense is in the log all the same: it gets a result that says so. An exception would end this replica's part in its group.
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
        byte[] before = counters.get(key); // sees what earlier commands of the batch did
        long old = before == null ? 0 : Long.parseUnsignedLong(new String(before, UTF_8));
        long sum = old + Long.parseUnsignedLong(command.val());
        if (Long.compareUnsigned(sum, old) < 0) {
            throw new IllegalArgumentException("the counter would exceed 64 bits");
        }
        counters.put(key, Long.toUnsignedString(sum).getBytes(UTF_8));
    }

    /** Answers a counter's text, or null. Any thread, beside everything else, also after closing: then it throws. */
    @Override
    public @Nullable String lookup(Object query) {
        byte[] found = counters.get(((String) query).getBytes(UTF_8));
        return found == null ? null : new String(found, UTF_8);
    }

    /** Makes durable what was applied. The engine asks from time to time; until then the log keeps the commands. */
    @Override
    public void sync() throws StorageFullException {
        counters.sync();
    }

    /** Holds the state of this moment, quickly: updates wait. */
    @Override
    public DiskMap.Snapshot prepareSnapshot() throws StorageFullException {
        return counters.snapshot();
    }

    /** Streams that state to a replica that lags, while updates go on. */
    @Override
    public void saveSnapshot(DiskMap.Snapshot context, OutputStream out, StopSignal stop) throws Exception {
        counters.save(context, out, stop);
    }

    /** The other end of the stream: all or nothing, and durable. */
    @Override
    public void recoverFromSnapshot(InputStream in, StopSignal stop) throws Exception {
        counters.recover(in, stop);
    }

    @Override
    public void close() {
        counters.close();
    }
}
