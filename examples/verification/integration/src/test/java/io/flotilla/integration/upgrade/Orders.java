package io.flotilla.integration.upgrade;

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
import java.util.SortedSet;
import java.util.TreeSet;

/** Orders by id. Version 1 places them, and version 2 can also cancel them. Both commands are idempotent. */
final class Orders implements StateMachine {
    static final byte PLACE = 1;
    static final byte CANCEL = 2;

    /** The version of the build that this instance stands for. Like old code, a lower one cannot read newer data. */
    private final int build;

    private final SortedSet<Long> placed = new TreeSet<>();
    private final SortedSet<Long> cancelled = new TreeSet<>();
    private int version;

    Orders(int build) {
        this.build = build;
    }

    static byte[] command(byte kind, long order) {
        return ByteBuffer.allocate(1 + Long.BYTES).put(kind).putLong(order).array();
    }

    @Override
    public Result update(Command command) {
        ByteBuffer in = ByteBuffer.wrap(command.copyBytes());
        byte kind = in.get();
        requireBuild(kind);
        version = command.applicationVersion();
        if (kind == PLACE) {
            placed.add(in.getLong());
        } else if (kind == CANCEL && version >= 2) {
            cancelled.add(in.getLong());
        } else {
            return Result.of(-1); // every build rejects it in the same way
        }
        return Result.NONE;
    }

    @Override
    public Object lookup(Object query) {
        return placed + " " + cancelled;
    }

    @Override
    public void saveSnapshot(OutputStream stream, SnapshotFiles files, StopSignal stop) throws IOException {
        DataOutputStream out = new DataOutputStream(stream);
        out.writeInt(version);
        write(out, placed);
        if (version >= 2) {
            write(out, cancelled);
        }
    }

    @Override
    public void recoverFromSnapshot(InputStream stream, List<SnapshotFile> files, StopSignal stop) throws IOException {
        DataInputStream in = new DataInputStream(stream);
        version = in.readInt();
        requireBuild(version);
        read(in, placed);
        cancelled.clear();
        if (version >= 2) {
            read(in, cancelled);
        }
    }

    private void requireBuild(int needed) {
        if (needed > build) {
            throw new IllegalStateException("build " + build + " has got data of version " + needed);
        }
    }

    private static void write(DataOutputStream out, SortedSet<Long> orders) throws IOException {
        out.writeInt(orders.size());
        for (long order : orders) {
            out.writeLong(order);
        }
    }

    private static void read(DataInputStream in, SortedSet<Long> orders) throws IOException {
        orders.clear();
        for (int left = in.readInt(); left > 0; left--) {
            orders.add(in.readLong());
        }
    }
}
