package io.flotilla.rocksdb;

import io.flotilla.statemachine.directory.DurableFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The files of a database that is not open, and the checks of them that RocksDB lacks. */
final class DatabaseFiles {
    /** RocksDB creates these only after CURRENT. Any others may remain from an interrupted creation. */
    private static final Pattern AFTER_CREATION =
            Pattern.compile("\\d+\\.(sst|blob|log)|OPTIONS-\\d+|MANIFEST-(?!000001$)\\d+");

    private final Path directory;
    private final List<String> names;

    DatabaseFiles(Path directory) throws IOException {
        this.directory = directory;
        try (Stream<Path> files = Files.list(directory)) {
            this.names = files.map(file -> String.valueOf(file.getFileName()))
                    .sorted(Comparator.comparingInt(String::length).thenComparing(Comparator.naturalOrder()))
                    .toList();
        }
    }

    boolean holdDatabase() {
        return names.contains("CURRENT") || names.stream().anyMatch(AFTER_CREATION.asMatchPredicate());
    }

    List<String> endingWith(String suffix) {
        return names.stream().filter(name -> name.endsWith(suffix)).toList();
    }

    long tableBytes() {
        return bytesOf(".sst");
    }

    long bytesOf(String suffix) {
        return endingWith(suffix).stream()
                .mapToLong(name -> directory.resolve(name).toFile().length())
                .sum();
    }

    /**
     * Call before RocksDB opens the database. A killed process leaves its WAL in the page cache, and the recovery
     * copies that to a table file. If a power failure kept the table but not the WAL, the manifest would seem damaged.
     */
    void syncWal() throws IOException {
        for (String wal : endingWith(".log")) {
            if (Files.size(directory.resolve(wal)) > 0) {
                DurableFiles.sync(directory.resolve(wal)); // it takes a file too, and ignores interrupts
            }
        }
    }

    /** A flush starts a new WAL file, and deletes the old one when it is complete. */
    boolean hasUnfinishedFlush() {
        return endingWith(".log").size() > 1;
    }

    /**
     * Whether the older WAL file of an unfinished flush is empty or begins with zeros, as a power failure can leave it.
     */
    boolean startWithEmptyWal() throws IOException {
        if (!hasUnfinishedFlush()) {
            return false;
        }
        try (InputStream wal =
                Files.newInputStream(directory.resolve(endingWith(".log").get(0)))) {
            byte[] start = wal.readNBytes(Long.BYTES);
            return Arrays.equals(start, new byte[start.length]);
        }
    }

    /** @throws DamagedStateException if CURRENT or the manifest is missing, or a record header is damaged */
    void check() throws IOException {
        if (!names.contains("CURRENT")) {
            throw Failures.damage(directory, "the file CURRENT is missing");
        }
        String name = Files.readString(directory.resolve("CURRENT"), StandardCharsets.ISO_8859_1)
                .strip();
        if (!name.startsWith("MANIFEST-") || !names.contains(name)) {
            throw Failures.damage(directory, "the file CURRENT names no existing MANIFEST");
        }
        checkRecords(name);
        for (String wal : endingWith(".log")) {
            checkRecords(wal);
        }
    }

    private void checkRecords(String name) throws IOException {
        long offset = RecordHeaders.findDamaged(directory.resolve(name));
        if (offset >= 0) {
            throw Failures.damage(directory, name + " has a damaged record at offset " + offset);
        }
    }
}
