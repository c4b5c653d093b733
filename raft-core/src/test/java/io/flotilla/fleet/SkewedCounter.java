package io.flotilla.fleet;

import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachine;
import io.flotilla.statemachine.StopSignal;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.BooleanSupplier;

/** A counter that is not deterministic. It answers every query, and so a check, with the bytes of its count. */
public final class SkewedCounter implements StateMachine {
    private final BooleanSupplier countsTwice;
    private long count;

    public SkewedCounter(BooleanSupplier countsTwice) {
        this.countsTwice = countsTwice;
    }

    @Override
    public Result update(Command command) {
        count += countsTwice.getAsBoolean() ? 2 : 1;
        return Result.of(count);
    }

    @Override
    public Object lookup(Object query) {
        return ByteBuffer.allocate(Long.BYTES).putLong(count).array();
    }

    @Override
    public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) throws IOException {
        new DataOutputStream(out).writeLong(count);
    }

    @Override
    public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws IOException {
        count = new DataInputStream(in).readLong();
    }
}
