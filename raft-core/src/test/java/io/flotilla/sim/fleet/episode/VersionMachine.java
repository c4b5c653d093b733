package io.flotilla.sim.fleet.episode;

import io.flotilla.model.internal.AwaitedChange;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.ConcurrentStateMachine;
import io.flotilla.statemachine.NotYet;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachine;
import io.flotilla.statemachine.StopSignal;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.List;

/** Counts its commands. A query names a count, and waits for a higher one. */
final class VersionMachine implements ConcurrentStateMachine<byte[]> {
    private final Runnable duringLookup;
    private final boolean losesWakeUps;
    private long version;
    private boolean isSlowForAll;

    /** @param losesWakeUps a planted mistake: a query misses the commands that were applied during its lookup */
    VersionMachine(Runnable duringLookup, boolean losesWakeUps) {
        this.duringLookup = duringLookup;
        this.losesWakeUps = losesWakeUps;
    }

    /** Otherwise only the queries that the next command wakes are slow. */
    VersionMachine slowForAll() {
        isSlowForAll = true;
        return this;
    }

    private static byte[] encode(long number) {
        return ByteBuffer.allocate(Long.BYTES).putLong(number).array();
    }

    @Override
    public void update(CommandBatch batch) {
        while (batch.next()) {
            batch.result(Result.of(encode(++version)));
        }
    }

    @Override
    public byte[] lookup(Object query) {
        long present = version;
        long after = ByteBuffer.wrap((byte[]) query).getLong();
        if (present == after || isSlowForAll) {
            duringLookup.run();
        }
        if (present > after) {
            return encode(present);
        } else if (!losesWakeUps) {
            throw NotYet.signal();
        }
        long afterLookup = version;
        throw new AwaitedChange() {
            @Override
            public boolean mayHaveHappenedAfter(long index) {
                return version > afterLookup;
            }

            @Override
            public void release() {}
        };
    }

    @Override
    public byte[] prepareSnapshot() {
        return encode(version);
    }

    @Override
    public void saveSnapshot(byte[] prepared, OutputStream out, SnapshotFiles files, StopSignal stop)
            throws IOException {
        out.write(prepared);
    }

    @Override
    public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws IOException {
        version = ByteBuffer.wrap(in.readAllBytes()).getLong();
    }

    /** The same state, in the kind whose lookups run between its updates. */
    StateMachine serial() {
        return new StateMachine() {
            @Override
            public Result update(Command command) {
                return Result.of(encode(++version));
            }

            @Override
            public Object lookup(Object query) {
                return VersionMachine.this.lookup(query);
            }

            @Override
            public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) throws IOException {
                out.write(encode(version));
            }

            @Override
            public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop)
                    throws IOException {
                VersionMachine.this.recoverFromSnapshot(in, files, stop);
            }
        };
    }
}
