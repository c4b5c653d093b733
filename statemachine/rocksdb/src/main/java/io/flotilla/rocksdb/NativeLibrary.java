package io.flotilla.rocksdb;

import io.flotilla.statemachine.directory.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.rocksdb.NativeLibraryLoader;
import org.rocksdb.RocksDB;

/**
 * Loads RocksDB's native library, and deletes its extracted copy at once. RocksDB deletes the copy only at a normal
 * exit, so every killed process would leave one behind.
 */
final class NativeLibrary {
    private NativeLibrary() {}

    static synchronized void load() {
        // In that variable's directory, the copy has a fixed name, and each start replaces it.
        if (RocksDB.rocksdbVersion() == null && System.getenv("ROCKSDB_SHAREDLIB_DIR") == null) {
            try {
                loadFromTemporaryCopy();
            } catch (IOException e) {
                // Windows cannot delete a loaded library. If it is not loaded, RocksDB tries below and reports why.
            }
        }
        RocksDB.loadLibrary();
    }

    private static void loadFromTemporaryCopy() throws IOException {
        Path directory = Files.createTempDirectory("flotilla-rocksdb");
        try {
            NativeLibraryLoader.getInstance().loadLibrary(directory.toString());
        } finally {
            Directories.delete(directory);
        }
    }
}
