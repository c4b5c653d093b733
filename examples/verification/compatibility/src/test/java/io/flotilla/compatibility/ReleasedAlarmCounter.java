package io.flotilla.compatibility;

import io.flotilla.Codec;
import io.flotilla.GroupCodec;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.OnDiskStateMachine;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachine;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.TimedStateMachine;
import java.io.DataInput;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The state machine that wrote {@code library-hosts-81fb7912}, in memory or on disk. A positive command adds to the
 * total. A negative one sets an alarm, that many milliseconds ahead. Not safe against a power failure.
 */
final class ReleasedAlarmCounter implements StateMachine, OnDiskStateMachine<byte[]>, TimedStateMachine {
    private static final int STATE_BYTES = 6 * Long.BYTES;
    /** Makes commands compressible. */
    private static final String PADDING = "padding ".repeat(1024);

    private static final Codec<Long> COMMANDS = Codec.of(
            (amount, out) -> {
                out.writeLong(amount);
                out.writeUTF(PADDING);
            },
            in -> {
                long amount = in.readLong();
                if (!in.readUTF().equals(PADDING)) {
                    throw new IOException("the command is damaged");
                }
                return amount;
            });

    /** The queries are "total" and "alarms". */
    static final GroupCodec<Long, String, Long> CODEC = new GroupCodec<>(
            COMMANDS,
            Codec.of((value, out) -> out.writeUTF(value), in -> in.readUTF()),
            Codec.of((value, out) -> out.writeLong(value), DataInput::readLong));

    private final Path file;
    private long index;
    private long total;
    private long timeMs;
    private long term;
    private long alarms;
    private long deadlineMs = NO_DEADLINE;

    /** @param file holds the state of the on-disk kind */
    ReleasedAlarmCounter(Path file) {
        this.file = file;
    }

    @Override
    public synchronized long open(StopSignal stop) throws IOException {
        decode(Files.readAllBytes(file));
        return index;
    }

    @Override
    public void update(CommandBatch batch) throws Exception {
        while (batch.next()) {
            batch.result(update(batch.command()));
        }
    }

    @Override
    public synchronized Result update(Command command) throws Exception {
        advanceTo(command);
        long amount = COMMANDS.decode(command.copyBytes());
        if (amount < 0) {
            deadlineMs = timeMs - amount;
        } else {
            total += amount;
        }
        return Result.of(bytes(total));
    }

    @Override
    public synchronized void onTimer(Command timer) {
        advanceTo(timer);
        if (deadlineMs <= timeMs) {
            deadlineMs = NO_DEADLINE;
            alarms++;
        }
    }

    @Override
    public synchronized long lastTimeMs() {
        return timeMs;
    }

    @Override
    public synchronized long nextDeadlineMs() {
        return deadlineMs;
    }

    @Override
    public synchronized Object lookup(Object query) throws Exception {
        return bytes(CODEC.queries().decode((byte[]) query).equals("alarms") ? alarms : total);
    }

    @Override
    public void sync() throws IOException {
        Files.write(file, prepareSnapshot());
    }

    @Override
    public synchronized byte[] prepareSnapshot() {
        return ByteBuffer.allocate(STATE_BYTES)
                .putLong(index)
                .putLong(total)
                .putLong(timeMs)
                .putLong(term)
                .putLong(alarms)
                .putLong(deadlineMs)
                .array();
    }

    @Override
    public void saveSnapshot(byte[] view, OutputStream out, StopSignal stop) throws IOException {
        out.write(view);
    }

    @Override
    public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) throws IOException {
        out.write(prepareSnapshot());
    }

    @Override
    public void recoverFromSnapshot(InputStream in, StopSignal stop) throws IOException {
        decode(in.readAllBytes());
        sync();
    }

    @Override
    public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws IOException {
        decode(in.readAllBytes());
    }

    @Override
    public void close() {}

    private void advanceTo(Command entry) {
        if (entry.timeMs() < timeMs) {
            throw new IllegalStateException("time went back from " + timeMs + " to " + entry.timeMs());
        }
        index = entry.index();
        timeMs = entry.timeMs();
        term = entry.term();
    }

    private synchronized void decode(byte[] state) {
        ByteBuffer in = ByteBuffer.wrap(state);
        index = in.getLong();
        total = in.getLong();
        timeMs = in.getLong();
        term = in.getLong();
        alarms = in.getLong();
        deadlineMs = in.getLong();
    }

    private static byte[] bytes(long value) {
        return ByteBuffer.allocate(Long.BYTES).putLong(value).array();
    }
}
