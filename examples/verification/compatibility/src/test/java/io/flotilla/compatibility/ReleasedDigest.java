package io.flotilla.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.OnDiskStateMachine;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachine;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.TimedStateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;

/**
 * The state machines that wrote {@code library-hosts-33cc8c10}. Each keeps a digest of its commands in their order, and
 * checks every byte of a snapshot that it restores. Every query returns the encoded {@link State}.
 */
abstract class ReleasedDigest implements TimedStateMachine {
    private static final long ALARM_MS = 15_000;
    private static final long GRACE_MS = 3_600_000;
    /** Makes a snapshot larger than 1 MiB. */
    private static final byte[] BULK = pattern(1_500_000);

    /**
     * @param alarmSetMs the group time at which the alarm was set; -1 without an alarm
     * @param firedAfterMs the group time from then until the alarm fired; 0 while it is pending
     */
    record State(long index, long digest, long timeMs, long alarmSetMs, long firedAfterMs) {
        static final int BYTES = 5 * Long.BYTES;

        static State decode(byte[] bytes) {
            ByteBuffer in = ByteBuffer.wrap(bytes);
            return new State(in.getLong(), in.getLong(), in.getLong(), in.getLong(), in.getLong());
        }

        byte[] encode() {
            return ByteBuffer.allocate(BYTES)
                    .putLong(index)
                    .putLong(digest)
                    .putLong(timeMs)
                    .putLong(alarmSetMs)
                    .putLong(firedAfterMs)
                    .array();
        }
    }

    volatile State state = new State(0, 0, 0, -1, 0);

    /** The bytes of which the archive's commands and snapshots consist. */
    static byte[] pattern(int length) {
        byte[] bytes = new byte[length];
        for (int i = 0; i < length; i++) {
            bytes[i] = (byte) (i % 251 + (i >> 16));
        }
        return bytes;
    }

    /** The digest after {@code commands}, starting from {@code initial}. */
    static long digest(long initial, byte[]... commands) {
        return Arrays.stream(commands).mapToLong(Arrays::hashCode).reduce(initial, (sum, next) -> 31 * sum + next);
    }

    @Override
    public void onTimer(Command timer) {
        advance(timer, state.digest(), state.alarmSetMs());
    }

    @Override
    public long lastTimeMs() {
        return state.timeMs();
    }

    @Override
    public long nextDeadlineMs() {
        State now = state;
        return now.alarmSetMs() < 0 || now.firedAfterMs() > 0 ? NO_DEADLINE : now.alarmSetMs() + ALARM_MS;
    }

    @Override
    public long timerGraceMs() {
        return GRACE_MS;
    }

    final void apply(Command command, long alarmSetMs) {
        advance(command, digest(state.digest(), command.copyBytes()), alarmSetMs);
    }

    final void restore(byte[] encoded, byte[] bulk) {
        assertThat(Arrays.mismatch(bulk, BULK))
                .as("first wrong byte of the snapshot")
                .isEqualTo(-1);
        state = State.decode(encoded);
    }

    private void advance(Command entry, long digest, long alarmSetMs) {
        long firedAfterMs =
                entry.timeMs() >= nextDeadlineMs() ? entry.timeMs() - state.alarmSetMs() : state.firedAfterMs();
        state = new State(entry.index(), digest, entry.timeMs(), alarmSetMs, firedAfterMs);
    }

    /** Its snapshot has the state in one extra file, and the bulk in another. */
    static final class InMemory extends ReleasedDigest implements StateMachine {
        private static final long STATE_FILE = 7;
        private static final long BULK_FILE = 1L << 40;
        private static final byte[] STREAM = pattern(10);
        private static final byte[] METADATA = pattern(300);

        private final Path scratch;
        private final boolean setsAlarm;

        /**
         * @param scratch a directory for the extra files of new snapshots
         * @param setsAlarm whether a command sets the alarm
         */
        InMemory(Path scratch, boolean setsAlarm) {
            this.scratch = scratch;
            this.setsAlarm = setsAlarm;
        }

        @Override
        public Result update(Command command) {
            apply(command, setsAlarm ? command.timeMs() : state.alarmSetMs());
            return Result.NONE;
        }

        @Override
        public Object lookup(Object query) {
            return state.encode();
        }

        @Override
        public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) throws IOException {
            out.write(STREAM);
            files.add(STATE_FILE, newFile(state.encode()), new byte[0]);
            files.add(BULK_FILE, newFile(BULK), METADATA);
        }

        @Override
        public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws IOException {
            List<SnapshotFile> byId = files.stream()
                    .sorted(Comparator.comparingLong(SnapshotFile::fileId))
                    .toList();
            assertThat(in.readAllBytes()).isEqualTo(STREAM);
            assertThat(byId).extracting(SnapshotFile::fileId).containsExactly(STATE_FILE, BULK_FILE);
            assertThat(byId.get(1).metadata()).isEqualTo(METADATA);
            restore(
                    Files.readAllBytes(byId.get(0).file()),
                    Files.readAllBytes(byId.get(1).file()));
        }

        private Path newFile(byte[] bytes) throws IOException {
            return Files.write(Files.createTempFile(scratch, "extra", ""), bytes);
        }
    }

    /**
     * Writes its file after each batch, and reports that in {@link #durableIndex}. Not safe against a power failure.
     */
    static final class OnDisk extends ReleasedDigest implements OnDiskStateMachine<byte[]> {
        private final Path file;
        private volatile long durableIndex;

        OnDisk(Path file) {
            this.file = file;
        }

        @Override
        public long open(StopSignal stop) throws IOException {
            if (Files.exists(file)) {
                state = State.decode(Files.readAllBytes(file));
            }
            return state.index();
        }

        @Override
        public void update(CommandBatch batch) throws IOException {
            while (batch.next()) {
                apply(batch.command(), state.alarmSetMs());
            }
            sync();
        }

        @Override
        public Object lookup(Object query) {
            return state.encode();
        }

        @Override
        public synchronized void sync() throws IOException {
            State written = state;
            Files.write(file, written.encode());
            durableIndex = written.index();
        }

        @Override
        public long durableIndex() {
            return durableIndex;
        }

        @Override
        public byte[] prepareSnapshot() {
            return state.encode();
        }

        @Override
        public void saveSnapshot(byte[] view, OutputStream out, StopSignal stop) throws IOException {
            out.write(view);
            out.write(BULK);
        }

        @Override
        public void recoverFromSnapshot(InputStream in, StopSignal stop) throws IOException {
            restore(in.readNBytes(State.BYTES), in.readAllBytes());
            sync();
        }
    }
}
