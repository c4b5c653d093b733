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
    private static final int MIN_MAJOR = 11;
    private static final int MIN_MINOR = 8;

    private NativeLibrary() {}

    /** @throws IllegalStateException if the class path has an older RocksDB */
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
        RocksDB.Version version = RocksDB.rocksdbVersion();
        requireVersion(version.getMajor(), version.getMinor());
    }

    static void requireVersion(int major, int minor) {
        if (major < MIN_MAJOR || (major == MIN_MAJOR && minor < MIN_MINOR)) {
            throw new IllegalStateException("the class path has RocksDB " + major + "." + minor
                    + ", but Flotilla needs "
                    + MIN_MAJOR + "." + MIN_MINOR + " or later; select that version of org.rocksdb:rocksdbjni in your"
                    + " build, for example under dependencyManagement in Maven");
        }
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
