package io.flotilla.rocksdb;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;

/** The kinds of RocksDB's files that have content, and the means to damage them. */
enum FileKind {
    TABLE(".*\\.sst"),
    BLOB(".*\\.blob"),
    WAL(".*\\.log"),
    MANIFEST("MANIFEST-.*"),
    CURRENT("CURRENT"),
    OPTIONS("OPTIONS-.*"),
    IDENTITY("IDENTITY");

    private final String pattern;

    FileKind(String pattern) {
        this.pattern = pattern;
    }

    Path newestIn(Path database) throws IOException {
        try (Stream<Path> files = Files.list(database)) {
            return files.filter(file -> String.valueOf(file.getFileName()).matches(pattern))
                    .max(Comparator.naturalOrder())
                    .orElseThrow();
        }
    }

    static void flip(Path file, long bit) throws IOException {
        try (var content = new RandomAccessFile(file.toFile(), "rw")) {
            content.seek(bit / Byte.SIZE);
            int value = content.read();
            content.seek(bit / Byte.SIZE);
            content.write(value ^ (1 << (bit % Byte.SIZE)));
        }
    }

    /** Flips a bit of a value that does not compress, in each table that has it. Returns false if none has. */
    static boolean flipInTables(Path database, byte[] value) throws IOException {
        String part = new String(value, value.length / 2, 16, StandardCharsets.ISO_8859_1);
        boolean found = false;
        for (String name : new DatabaseFiles(database).endingWith(".sst")) {
            String content = Files.readString(database.resolve(name), StandardCharsets.ISO_8859_1);
            for (int at = content.indexOf(part); at >= 0; at = content.indexOf(part, at + 1)) {
                flip(database.resolve(name), (long) at * Byte.SIZE);
                found = true;
            }
        }
        return found;
    }

    static void flipMiddle(Path file) throws IOException {
        flip(file, Files.size(file) / 2 * Byte.SIZE);
    }

    static void truncate(Path file, long size) throws IOException {
        try (var content = new RandomAccessFile(file.toFile(), "rw")) {
            content.setLength(size);
        }
    }
}
