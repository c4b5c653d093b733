package io.flotilla.rocksdb;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import io.flotilla.statemachine.directory.Directories;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.JarURLConnection;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.List;
import java.util.zip.CRC32;
import java.util.zip.CheckedInputStream;
import org.rocksdb.RocksDB;
import org.rocksdb.util.Environment;

/**
 * Keeps one unpacked copy of RocksDB's native library for each user and each build of the library. RocksDB itself
 * unpacks a copy at every start, and a killed process leaves that behind.
 */
final class UnpackedLibrary {
    private static final String PREFIX = "flotilla-rocksdb";

    /** The name under which {@link RocksDB#loadLibrary(List)} looks for the library. */
    private static final String FILE = Environment.getJniLibraryFileName("rocksdbjni");

    private UnpackedLibrary() {}

    /** Loads the library from a directory in {@code base}. Does nothing unless the library is in a jar. */
    static void load(Path base) throws IOException {
        URL packed = RocksDB.class.getResource("/" + Environment.getJniLibraryFileName("rocksdb"));
        if (packed == null || !(packed.openConnection() instanceof JarURLConnection jar)) {
            return;
        }
        long crc = jar.getJarEntry().getCrc();
        // Only this process's user can write to a new temporary directory, so it is the model for the kept one.
        Path fresh = Files.createTempDirectory(base, PREFIX);
        try {
            PosixFileAttributes own = attributesOf(fresh);
            Path kept = base.resolve(PREFIX + "-" + own.owner().getName() + "-" + Long.toHexString(crc));
            boolean isOwn = Files.isDirectory(kept, NOFOLLOW_LINKS)
                    && attributesOf(kept).owner().equals(own.owner())
                    && attributesOf(kept).permissions().equals(own.permissions());
            if (isOwn && Files.isRegularFile(kept.resolve(FILE)) && crcOf(kept.resolve(FILE)) == crc) {
                RocksDB.loadLibrary(List.of(kept.toString()));
                return;
            }
            try (InputStream in = jar.getInputStream()) {
                Files.copy(in, fresh.resolve(FILE));
            }
            RocksDB.loadLibrary(List.of(fresh.toString()));
            if (isOwn) {
                Files.move(fresh.resolve(FILE), kept.resolve(FILE), StandardCopyOption.ATOMIC_MOVE);
            } else {
                Files.move(fresh, kept); // it fails if the name is taken, and the next start unpacks again
            }
        } finally {
            Directories.delete(fresh);
        }
    }

    private static PosixFileAttributes attributesOf(Path path) throws IOException {
        return Files.readAttributes(path, PosixFileAttributes.class, NOFOLLOW_LINKS);
    }

    private static long crcOf(Path file) throws IOException {
        try (CheckedInputStream in = new CheckedInputStream(Files.newInputStream(file), new CRC32())) {
            in.transferTo(OutputStream.nullOutputStream());
            return in.getChecksum().getValue();
        }
    }
}
