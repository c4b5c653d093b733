package io.flotilla.example.ondisk;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.example.ondisk.node.DiskMap;
import io.flotilla.example.ondisk.thrift.Command;
import io.flotilla.example.ondisk.thrift.RaftAttribute;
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
 * Stores Thrift-encoded attributes by key. A command is a Thrift {@link Command}. Its result is its length, or the
 * deterministic reason for a rejection as bytes. A query is a key, and returns the attribute's bytes or null.
 */
public final class AttributeMachine implements OnDiskStateMachine<DiskMap.Snapshot> {
    /** Stores an attribute. */
    public static final String UPSERT = "upsert";

    /** Deletes an attribute if it exists. */
    public static final String DELETE = "delete";

    private final DiskMap attributes;

    /** Opens the state in {@code directory}. */
    public AttributeMachine(Path directory) throws IOException {
        attributes = DiskMap.open(directory);
    }

    @Override
    public long open(StopSignal stop) {
        return attributes.appliedIndex();
    }

    @Override
    public boolean updateMayBlock() {
        return attributes.isNearlyFull();
    }

    @Override
    public boolean lookupMayBlock(Object query) {
        return true;
    }

    @Override
    public void update(CommandBatch batch) {
        while (batch.next()) {
            try {
                apply(ThriftBytes.decode(batch.command().copyBytes(), new Command()));
                batch.result(batch.command().length());
            } catch (IllegalArgumentException e) {
                batch.result(Result.of(String.valueOf(e.getMessage()).getBytes(UTF_8)));
            }
        }
        attributes.applied(batch.lastIndex());
    }

    private void apply(Command command) {
        byte[] key = String.valueOf(command.getKey()).getBytes(UTF_8);
        if (UPSERT.equals(command.getCmd())) {
            byte[] attribute = command.getVal() == null ? new byte[0] : command.getVal();
            ThriftBytes.decode(attribute, new RaftAttribute()); // rejects a value that could not be read back
            attributes.put(key, attribute);
        } else if (DELETE.equals(command.getCmd())) {
            attributes.remove(key);
        } else {
            throw new IllegalArgumentException("the command \"" + command.getCmd() + "\" is unknown; valid commands: "
                    + UPSERT + " and " + DELETE);
        }
    }

    @Override
    public byte @Nullable [] lookup(Object query) {
        return attributes.get(((String) query).getBytes(UTF_8));
    }

    @Override
    public void sync() throws StorageFullException {
        attributes.sync();
    }

    @Override
    public DiskMap.Snapshot prepareSnapshot() throws StorageFullException {
        return attributes.snapshot();
    }

    @Override
    public void saveSnapshot(DiskMap.Snapshot context, OutputStream out, StopSignal stop) throws Exception {
        attributes.save(context, out, stop);
    }

    @Override
    public void recoverFromSnapshot(InputStream in, StopSignal stop) throws Exception {
        attributes.recover(in, stop);
    }

    @Override
    public void close() {
        attributes.close();
    }
}
