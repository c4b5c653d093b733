package io.flotilla.rocksdb;

import io.flotilla.statemachine.directory.SharedStore;
import io.flotilla.statemachine.directory.StateHome;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Presents a {@link SharedDatabase} to the engine, which checks its owner, and deletes replicas. Thread safe. */
final class SharedHomes implements SharedStore {
    private final Path root;
    private final SharedFiles files;
    private final SharedDatabase database;
    private volatile boolean closed;

    SharedHomes(Path root, SharedFiles files, SharedDatabase database) {
        this.root = root;
        this.files = files;
        this.database = database;
    }

    /** Ends the deletions that wait for a stall. */
    void onClosed() {
        closed = true;
    }

    @Override
    public Path root() {
        return root;
    }

    @Override
    public StateHome homeOf(long groupId, long replicaId) {
        return new Home(groupId, replicaId);
    }

    @Override
    public @Nullable String damage() {
        return files.damage.describe();
    }

    @Override
    public @Nullable String refusal() {
        return database.refusal();
    }

    @Override
    public long missingBallastBytes(long reserveBytes) {
        return files.ballast.missingBytes(reserveBytes);
    }

    @Override
    public List<String> problems() {
        return Stream.of(database.warnings(), database.reclaimer.problems())
                .flatMap(List::stream)
                .map(problem -> "the store in " + files.path() + ": " + problem)
                .toList();
    }

    @Override
    public boolean needsRestart() {
        return database.probe.refusal() != null || files.damage.needsRestart();
    }

    private final class Home implements StateHome {
        private final long groupId;
        private final long replicaId;

        Home(long groupId, long replicaId) {
            this.groupId = groupId;
            this.replicaId = replicaId;
        }

        @Override
        public Path path() {
            return files.path();
        }

        @Override
        public @Nullable String owner() {
            return files.owner();
        }

        @Override
        public void setOwner(String owner) throws IOException {
            files.setOwner(owner);
        }

        @Override
        public boolean exists() {
            return hasState();
        }

        @Override
        public boolean hasState() {
            database.retain();
            try {
                return !database.list(Catalog.prefixOf(groupId, replicaId)).isEmpty();
            } finally {
                database.release();
            }
        }

        @Override
        public long stateBytes() {
            database.retain();
            try {
                return database.list(Catalog.prefixOf(groupId, replicaId)).stream()
                        .mapToLong(row -> database.bytesOf(
                                Catalog.Entry.decode(row.value()).copy()))
                        .sum();
            } finally {
                database.release();
            }
        }

        @Override
        public void delete() {
            database.retain();
            try {
                database.delete(groupId, replicaId, () -> closed);
            } finally {
                database.release();
            }
        }

        @Override
        public void requireOwnSnapshot(InputStream state) throws IOException {
            BufferedInputStream in = new BufferedInputStream(state);
            if (!RowStream.isNext(in)) {
                CheckpointRows.requireStart(in);
            }
        }

        @Override
        public @Nullable String storeRefusal() {
            return refusal();
        }

        @Override
        public boolean storeRefusesWrites() {
            return database.probe.refusal() != null;
        }
    }
}
