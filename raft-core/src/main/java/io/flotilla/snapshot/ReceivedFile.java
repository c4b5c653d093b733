package io.flotilla.snapshot;

import io.flotilla.spi.SnapshotStorage;
import io.flotilla.spi.SnapshotStorage.NewFile;
import io.flotilla.spi.SnapshotStorage.StoredFile;
import io.flotilla.statemachine.directory.StateHome;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Stores a peer's snapshot as a file, and verifies it by reading it back. Used by one thread at a time. */
final class ReceivedFile implements IncomingSnapshot.Target {
    private final SnapshotStorage storage;
    private final String name;
    private final NewFile file;
    private final @Nullable StateHome home;

    ReceivedFile(SnapshotStorage storage, String name, @Nullable StateHome home) throws IOException {
        this.home = home;
        this.storage = storage;
        this.name = name;
        this.file = storage.create(name);
    }

    @Override
    public void write(byte[] chunk) throws IOException {
        file.write(chunk, 0, chunk.length);
    }

    @Override
    public SnapshotHeader finish(long checksum) throws IOException {
        file.commit();
        file.close();
        try (StoredFile whole = storage.open(name)) {
            SnapshotReader reader = new SnapshotReader(whole);
            reader.verify(checksum);
            if (home != null) {
                home.requireOwnSnapshot(reader.state()); // before the install, which discards the log
            }
            return reader.header();
        }
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
