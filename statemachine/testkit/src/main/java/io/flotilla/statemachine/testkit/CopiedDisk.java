package io.flotilla.statemachine.testkit;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** See {@link CrashDisk#processKill}. */
record CopiedDisk(Path scratch) implements CrashDisk {
    @Override
    public Path directory() throws IOException {
        return Files.createDirectories(scratch.resolve("running"));
    }

    @Override
    public Path crash() throws IOException {
        Path from = directory();
        Path to = scratch.resolve("crashed");
        try (Stream<Path> all = Files.walk(from)) {
            for (Path path : all.toList()) {
                Files.copy(path, to.resolve(from.relativize(path)));
            }
        }
        return to;
    }
}
