package io.flotilla.fleet.failures;

import io.flotilla.config.NodeHostConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.DirectoryStateMachine;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.statemachine.StopSignal;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;

/** A fleet of counters in directories, which make the mistakes that a test chooses for each host. */
final class FileCounters {
    /** A command that is not counted. */
    static final byte[] INVALID = {};

    enum Mistake {
        BREAKS_AT_INVALID_COMMAND,
        THROWS_AT_INVALID_COMMAND,
        THROWS_BEFORE_INVALID_COMMAND,
        SKIPS_BATCHES,
        CANNOT_OPEN
    }

    final Map<String, Mistake> mistakes = new TreeMap<>();
    /** The hosts whose {@code open} returns the index of the last command that {@code update} began to apply. */
    final Set<String> repaired = new TreeSet<>();

    /** The hosts whose state machine has been told that it stops. */
    final Set<String> stopping = new TreeSet<>();

    final Fleet fleet;

    FileCounters(Path root) {
        this(root, (host, config) -> {});
    }

    FileCounters(Path root, BiConsumer<String, NodeHostConfig.Builder> settings) {
        fleet = new Fleet(StateMachineKind.ON_DISK, settings);
        fleet.machines =
                (host, group) -> StateMachineFactory.inDirectory(root.resolve(host), (g, r) -> new Counter(host, root));
        fleet.create(1, 3);
    }

    private final class Counter implements DirectoryStateMachine {
        private final String host;
        private Path file;
        private long count;
        private long index;
        private long readIndex;

        Counter(String host, Path placeholder) {
            this.host = host;
            this.file = placeholder;
        }

        @Override
        public long open(Path directory, StopSignal stop) throws IOException {
            if (mistakes.get(host) == Mistake.CANNOT_OPEN) {
                throw new IOException("cannot open");
            }
            file = directory.resolve("count");
            if (Files.exists(file)) {
                ByteBuffer stored = ByteBuffer.wrap(Files.readAllBytes(file));
                count = stored.getLong();
                index = stored.getLong();
                readIndex = stored.getLong();
            }
            return repaired.contains(host) ? readIndex : index;
        }

        @Override
        public void update(CommandBatch batch) throws IOException {
            Mistake mistake = mistakes.get(host);
            if (mistake == Mistake.SKIPS_BATCHES) {
                return;
            }
            try {
                while (batch.next()) {
                    if (mistake == Mistake.THROWS_BEFORE_INVALID_COMMAND
                            && batch.command().length() == 0) {
                        throw new IOException("a bug");
                    }
                    readIndex = batch.command().index();
                    if (batch.command().length() > 0) {
                        batch.result(++count);
                    } else if (mistake == Mistake.BREAKS_AT_INVALID_COMMAND) {
                        break;
                    } else if (mistake == Mistake.THROWS_AT_INVALID_COMMAND) {
                        throw new IOException("a bug");
                    }
                }
            } finally {
                index = batch.lastIndex();
                sync();
            }
        }

        @Override
        public void onStopping() {
            stopping.add(host);
        }

        @Override
        public Object lookup(Object query) {
            return count;
        }

        @Override
        public void sync() throws IOException {
            ByteBuffer state =
                    ByteBuffer.allocate(24).putLong(count).putLong(index).putLong(readIndex);
            Files.write(file, state.array());
        }

        @Override
        public void checkpoint(Path target) throws IOException {
            Files.createDirectory(target);
            Files.copy(file, target.resolve("count"));
        }
    }
}
