package io.flotilla.sim.fleet.episode;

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
import java.util.ArrayList;
import java.util.List;

/** Lists the numbers of its commands. A result has the list's length, and the command itself if that has padding. */
final class Tally implements StateMachine {
    private final List<Integer> applied = new ArrayList<>();

    static byte[] command(int number, int padding) {
        return ByteBuffer.allocate(Integer.BYTES + padding).putInt(number).array();
    }

    @Override
    public Result update(Command command) {
        byte[] bytes = command.copyBytes();
        applied.add(bytes.length < Integer.BYTES ? 0 : ByteBuffer.wrap(bytes).getInt());
        return bytes.length > Integer.BYTES ? new Result(applied.size(), bytes) : Result.of(applied.size());
    }

    @Override
    public Object lookup(Object query) {
        return applied.stream().mapToInt(Integer::intValue).toArray();
    }

    @Override
    public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) throws IOException {
        DataOutputStream data = new DataOutputStream(out);
        data.writeInt(applied.size());
        for (int number : applied) {
            data.writeInt(number);
        }
    }

    @Override
    public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws IOException {
        DataInputStream data = new DataInputStream(in);
        applied.clear();
        for (int left = data.readInt(); left > 0; left--) {
            applied.add(data.readInt());
        }
    }
}
