package io.flotilla.example.benchmark;

import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.ConcurrentStateMachine;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.StoppedException;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;

/**
 * A state machine whose size is set by the last command. Its bytes are generated on demand, so any memory that a
 * snapshot uses is the engine's.
 */
final class LargeMachine implements ConcurrentStateMachine<Long> {
    private static final int BLOCK_BYTES = 64 << 10;
    private static final byte[] BLOCK = new byte[BLOCK_BYTES];

    static {
        new SplittableRandom(1).nextBytes(BLOCK);
    }

    private volatile long length;

    /** The command that makes the state {@code length} bytes long. */
    static byte[] command(long length) {
        return ByteBuffer.allocate(Long.BYTES).putLong(length).array();
    }

    @Override
    public void update(CommandBatch batch) {
        while (batch.next()) {
            length = ByteBuffer.wrap(batch.command().copyBytes()).getLong();
            batch.result(length);
        }
    }

    /** Returns the size of the state for any query. */
    @Override
    public Object lookup(Object query) {
        return length;
    }

    @Override
    public Long prepareSnapshot() {
        return length;
    }

    @Override
    public void saveSnapshot(Long context, OutputStream out, SnapshotFiles files, StopSignal stop)
            throws IOException, StoppedException {
        new DataOutputStream(out).writeLong(context);
        for (long left = context; left > 0; left -= BLOCK_BYTES) {
            stop.throwIfStopped();
            out.write(BLOCK, 0, (int) Math.min(left, BLOCK_BYTES));
        }
    }

    @Override
    public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop)
            throws IOException, StoppedException {
        long saved = new DataInputStream(in).readLong();
        byte[] block = new byte[BLOCK_BYTES];
        for (long left = saved; left > 0; left -= BLOCK_BYTES) {
            stop.throwIfStopped();
            int expected = (int) Math.min(left, BLOCK_BYTES);
            int read = in.readNBytes(block, 0, expected);
            if (read != expected || !Arrays.equals(block, 0, read, BLOCK, 0, read)) {
                throw new IOException("the state differs from what was saved, " + left + " bytes before its end");
            }
        }
        length = saved;
    }
}
