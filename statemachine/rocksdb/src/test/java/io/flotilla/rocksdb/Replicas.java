package io.flotilla.rocksdb;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.Options;

/** The base of tests that use {@link Replica}s. It closes them and their stores. */
abstract class Replicas {
    static final long MEMORY_BYTES = 16 << 20;

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    Path root;

    private final List<AutoCloseable> opened = new ArrayList<>();

    final <T extends AutoCloseable> T closeLater(T resource) {
        opened.add(0, resource);
        return resource;
    }

    final RocksDbStores stores(Consumer<Options> adjust) {
        return closeLater(new RocksDbStores(root, MEMORY_BYTES, adjust));
    }

    /** As {@link #stableStores}, without a row cache, so that each batch is one write to RocksDB. */
    final RocksDbStores uncachedStores() {
        return closeLater(new RocksDbStores(root, MEMORY_BYTES, 0, options -> options.setDisableAutoCompactions(true)));
    }

    /** Copies the files of an open database, without what it holds in memory. No flush or compaction may run. */
    static Path copyAsAfterACrash(Path from, Path to) throws IOException {
        for (String name : new DatabaseFiles(from).endingWith("")) {
            try {
                Files.copy(from.resolve(name), to.resolve(name));
            } catch (NoSuchFileException e) {
                // RocksDB deletes a flushed WAL in the background
            }
        }
        return to;
    }

    /** Without compactions, which could replace a file while the test damages it. */
    final RocksDbStores stableStores() {
        return stores(options -> options.setDisableAutoCompactions(true));
    }

    final Replica open(String name) throws IOException {
        return open(stableStores(), name);
    }

    final Replica open(RocksDbStores stores, String name) throws IOException {
        return closeLater(new Replica(stores, root.resolve(name)));
    }

    /** RocksDB moves the WAL's data to a table file when it opens. */
    final Replica reopen(RocksDbStores stores, Replica replica) throws IOException {
        replica.close();
        return closeLater(new Replica(stores, replica.directory));
    }

    @BeforeEach
    final void loadLibrary() {
        NativeLibrary.load();
    }

    @AfterEach
    final void closeAll() throws Exception {
        for (AutoCloseable resource : opened) {
            resource.close();
        }
    }
}
