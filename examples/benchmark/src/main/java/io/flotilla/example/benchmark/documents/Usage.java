package io.flotilla.example.benchmark.documents;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Stream;

/** What a process uses, as Linux reports it. */
record Usage(long pid) {
    /**
     * The bytes that the process has sent to the storage layer, including RocksDB's. Those of the Raft log are left
     * out, because Linux counts a whole folio for each small append.
     */
    long writtenBytes() {
        long bytes = field("io", "write_bytes:");
        try (Stream<Path> threads = Files.list(Path.of("/proc/" + pid + "/task"))) {
            for (Path thread : threads.toList()) {
                try {
                    if (Files.readString(thread.resolve("comm")).contains("-log")) {
                        bytes -= field("task/" + thread.getFileName() + "/io", "write_bytes:");
                    }
                } catch (IOException e) {
                    // the thread has ended, so it was not one of the log's
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes;
    }

    long residentBytes() {
        return 1024 * field("status", "VmRSS:");
    }

    long threads() {
        return field("status", "Threads:");
    }

    long descriptors() {
        try (Stream<Path> all = Files.list(Path.of("/proc/" + pid + "/fd"))) {
            return all.count();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private long field(String file, String name) {
        try (Stream<String> lines = Files.lines(Path.of("/proc/" + pid + "/" + file))) {
            return lines.filter(line -> line.startsWith(name))
                    .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
                    .sum();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The size of the files in a tree. A file with several hard links counts once. */
    static long diskBytes(Path tree) {
        Set<Object> seen = new HashSet<>();
        long[] bytes = {0};
        try {
            Files.walkFileTree(tree, new SimpleFileVisitor<>() {
                @Override
                public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                    bytes[0] += seen.add(attributes.fileKey()) ? attributes.size() : 0;
                    return FileVisitResult.CONTINUE;
                }

                @Override
                public FileVisitResult visitFileFailed(Path file, IOException cause) {
                    return FileVisitResult.CONTINUE; // the host has just deleted it
                }
            });
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes[0];
    }
}
