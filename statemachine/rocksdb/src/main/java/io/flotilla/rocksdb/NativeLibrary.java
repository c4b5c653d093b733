package io.flotilla.rocksdb;

import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.rocksdb.RocksDB;
import org.rocksdb.util.Environment;

/** Loads RocksDB's native library, and checks its version and its class loader. */
final class NativeLibrary {
    private static final int MIN_MAJOR = 11;
    private static final int MIN_MINOR = 8;

    /** Identifies the class that the library is bound to. All class loaders of a JVM share a system property. */
    private static final String OWNER_PROPERTY = "io.flotilla.rocksdb.owner";

    private NativeLibrary() {}

    /** @throws IllegalStateException if the class path has an older RocksDB, or another class loader has loaded it */
    static synchronized void load() {
        boolean first = claim();
        try {
            loadOnce();
        } finally {
            if (first && RocksDB.rocksdbVersion() == null) {
                System.clearProperty(OWNER_PROPERTY);
            }
        }
        RocksDB.Version version = RocksDB.rocksdbVersion();
        requireVersion(version.getMajor(), version.getMinor());
    }

    /**
     * Returns whether this is the JVM's first attempt to load the library. All copies of it in a process share their
     * cached JNI method ids, so a second copy would load, and later call the classes of the first one.
     */
    private static boolean claim() {
        String own = Integer.toHexString(System.identityHashCode(RocksDB.class));
        Object owner = System.getProperties().putIfAbsent(OWNER_PROPERTY, own);
        if (owner != null && !owner.equals(own)) {
            throw new IllegalStateException("another class loader of this JVM, such as that of an earlier deployment,"
                    + " has loaded RocksDB's native library, which works for only one. Move these jars from the"
                    + " application to the container's class loader, and restart the JVM:"
                    + " rocksdbjni-* netty-* lmdbjava-* native-* jnr-* jffi-* asm-*");
        }
        return owner == null;
    }

    private static void loadOnce() {
        if (RocksDB.rocksdbVersion() == null && !isOnLibraryPath()) {
            String chosen = System.getenv().getOrDefault("ROCKSDB_SHAREDLIB_DIR", "");
            String base = chosen.isEmpty() ? System.getProperty("java.io.tmpdir") : chosen;
            try {
                UnpackedLibrary.load(Path.of(base).toAbsolutePath());
            } catch (IOException | UnsupportedOperationException | UnsatisfiedLinkError e) {
                // RocksDB tries a copy of its own below, and reports why that fails.
            }
        }
        RocksDB.loadLibrary();
    }

    /** Whether the operator has installed a build of the library, which RocksDB prefers to that in its jar. */
    private static boolean isOnLibraryPath() {
        List<String> names =
                List.of(Environment.getSharedLibraryName("rocksdb"), Environment.getJniLibraryName("rocksdb"));
        return Stream.of(System.getProperty("java.library.path", "").split(File.pathSeparator, -1))
                .anyMatch(directory ->
                        names.stream().anyMatch(name -> new File(directory, System.mapLibraryName(name)).isFile()));
    }

    static void requireVersion(int major, int minor) {
        if (major < MIN_MAJOR || (major == MIN_MAJOR && minor < MIN_MINOR)) {
            throw new IllegalStateException("the class path has RocksDB " + major + "." + minor
                    + ", but Flotilla needs "
                    + MIN_MAJOR + "." + MIN_MINOR + " or later; select that version of org.rocksdb:rocksdbjni in your"
                    + " build, for example under dependencyManagement in Maven");
        }
    }
}
