package io.flotilla.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.rocksdb.ReadView;
import io.flotilla.rocksdb.RocksDbStateMachine;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.DirectoryStateMachine;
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
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The state machines that wrote {@code library-hosts-6927f259}. Each keeps a digest of its commands in their order,
 * each with the application version in force.
 */
final class ReleasedVersionedDigest {
    static final byte[] SMALL = pattern(10);
    /** Host b threw on this command when the data was written. */
    static final byte[] POISON = pattern(11);
    /** Sets a deadline in a year. */
    static final byte[] ALARM = pattern(12);
    /** As a command, brings the deadline forward. As a query, returns it. */
    static final byte[] DEADLINE = pattern(13);

    static final byte[] BIG = pattern(1_200_000);
    /** The query for the digest. */
    static final byte[] DIGEST = {};

    private static final long YEAR_MS = 365 * 86_400_000L;

    private ReleasedVersionedDigest() {}

    /** The digest of a history that has commands, and numbers where the version rises. */
    static long digestOf(Object... history) {
        long digest = 0;
        int version = 0;
        for (Object step : history) {
            if (step instanceof byte[] command) {
                digest = 31 * digest + Arrays.hashCode(command) + version;
            } else {
                version = (Integer) step;
            }
        }
        return digest;
    }

    /** The first number in {@code bytes}; 0 for null. */
    static long decode(byte @Nullable [] bytes) {
        return bytes == null ? 0 : ByteBuffer.wrap(bytes).getLong();
    }

    private static byte[] encode(long... numbers) {
        ByteBuffer out = ByteBuffer.allocate(Long.BYTES * numbers.length);
        out.asLongBuffer().put(numbers);
        return out.array();
    }

    private static long next(long digest, Command command) {
        return 31 * digest + Arrays.hashCode(command.copyBytes()) + command.applicationVersion();
    }

    private static byte[] pattern(int length) {
        byte[] bytes = new byte[length];
        for (int i = 0; i < length; i++) {
            bytes[i] = (byte) (i % 17 + (i >> 14));
        }
        return bytes;
    }

    static final class InMemory implements StateMachine, TimedStateMachine {
        private long digest;
        private long timeMs;

        @Override
        public Result update(Command command) {
            digest = next(digest, command);
            timeMs = command.timeMs();
            return Result.NONE;
        }

        @Override
        public Object lookup(Object query) {
            return encode(digest);
        }

        @Override
        public void onTimer(Command timer) {
            timeMs = timer.timeMs();
        }

        @Override
        public long lastTimeMs() {
            return timeMs;
        }

        @Override
        public long nextDeadlineMs() {
            return NO_DEADLINE;
        }

        @Override
        public boolean startsTimeAutomatically() {
            return false;
        }

        @Override
        public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) throws IOException {
            out.write(encode(digest, timeMs));
        }

        @Override
        public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws IOException {
            digest = decode(in.readNBytes(Long.BYTES));
            timeMs = decode(in.readNBytes(Long.BYTES));
        }
    }

    /** Beside its state it has an empty directory, an empty file and a nested file. */
    static final class InDirectory implements DirectoryStateMachine {
        private final byte[] nestedContent;
        private final boolean skipsBatches;
        private volatile long digest;
        private long index;
        private @Nullable Path stateFile;

        InDirectory(byte[] nestedContent, boolean skipsBatches) {
            this.nestedContent = nestedContent;
            this.skipsBatches = skipsBatches;
        }

        @Override
        public long open(Path directory, StopSignal stop) throws IOException {
            stateFile = directory.resolve("digest");
            if (Files.notExists(stateFile)) {
                addExtraFiles(directory);
                return 0;
            }
            assertThat(directory.resolve("x/void")).isEmptyDirectory();
            assertThat(directory.resolve("empty")).isEmptyFile();
            assertThat(Files.readAllBytes(directory.resolve("x/bulk file"))).isEqualTo(nestedContent);
            ByteBuffer stored = ByteBuffer.wrap(Files.readAllBytes(stateFile));
            digest = stored.getLong();
            index = stored.getLong();
            return index;
        }

        @Override
        public void update(CommandBatch batch) throws IOException {
            long updated = digest;
            while (!skipsBatches && batch.next()) {
                updated = next(updated, batch.command());
                index = batch.command().index();
            }
            digest = updated;
            sync();
        }

        @Override
        public void sync() throws IOException {
            Files.write(
                    Objects.requireNonNull(stateFile),
                    encode(digest, index),
                    StandardOpenOption.CREATE,
                    StandardOpenOption.SYNC);
        }

        @Override
        public Object lookup(Object query) {
            return encode(digest);
        }

        @Override
        public void checkpoint(Path target) throws IOException {
            Files.write(Files.createDirectory(target).resolve("digest"), encode(digest, index));
        }

        @Override
        public void finishCheckpoint(Path target, StopSignal stop) throws IOException {
            addExtraFiles(target);
        }

        private void addExtraFiles(Path directory) throws IOException {
            Files.createDirectories(directory.resolve("x/void"));
            Files.write(directory.resolve("x/bulk file"), nestedContent);
            Files.write(directory.resolve("empty"), new byte[0]);
        }
    }

    /** The digest has the empty key, and other keys resemble the module's own. The query {@code SMALL} lists them. */
    static final class OnRocksDb implements RocksDbStateMachine.Timed {
        @Override
        public Result update(Command command, WriteView store) {
            byte[] bytes = command.copyBytes();
            store.put(DIGEST, encode(next(decode(store.get(DIGEST)), command)));
            if (Arrays.equals(SMALL, bytes)) {
                for (byte[] key : new byte[][] {{0}, {0, 0}, {1}, {-1}}) {
                    store.put(key, pattern(3000));
                }
            } else {
                store.delete(new byte[] {1});
            }
            if (Arrays.equals(ALARM, bytes)) {
                store.put(DEADLINE, encode(command.timeMs() + YEAR_MS));
            } else if (Arrays.equals(DEADLINE, bytes)) {
                assertThat(command.timeMs() + YEAR_MS)
                        .as("time does not run back")
                        .isGreaterThanOrEqualTo(decode(store.get(DEADLINE)));
                store.put(DEADLINE, encode(command.timeMs() + 100));
            }
            return Result.NONE;
        }

        @Override
        public @Nullable Object lookup(Object query, ReadView store) {
            if (!Arrays.equals(SMALL, (byte[]) query)) {
                return store.get((byte[]) query);
            }
            return store.scan(DIGEST, null, 100).stream()
                    .map(entry -> HexFormat.of().formatHex(entry.key()))
                    .toList()
                    .toString()
                    .getBytes(UTF_8);
        }

        @Override
        public long nextDeadlineMs(ReadView store) {
            return store.get(DEADLINE) == null ? TimedStateMachine.NO_DEADLINE : decode(store.get(DEADLINE));
        }

        @Override
        public void onTimer(Command timer, WriteView store) {
            if (timer.timeMs() >= nextDeadlineMs(store)) {
                store.delete(DEADLINE);
            }
        }
    }
}
