package io.flotilla.rocksdb;

import io.flotilla.statemachine.directory.Directories;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/** The files of a directory at one moment of a call, which replace those that the call leaves. */
final class CrashImage {
    private final Path root;
    private final Path image;
    private boolean taken;

    CrashImage(Path root, Path scratch) {
        this.root = root;
        this.image = scratch.resolve("image");
    }

    /** Copies the files as a kill would leave them. Only the first call counts. Nothing may change them meanwhile. */
    void take() {
        if (!taken) {
            taken = true;
            copy(root, image);
        }
    }

    /** Returns whether there was an image. */
    boolean restore() throws IOException {
        if (taken) {
            Directories.delete(root);
            copy(image, root);
            Directories.delete(image);
        }
        return taken;
    }

    /** Cuts the power for a directory whose files nothing has promised to sync: each may be short, or missing. */
    static void loseWrites(Path directory, SplittableRandom random) throws IOException {
        for (Path file : Directories.list(directory)) {
            switch (random.nextInt(3)) {
                case 0 -> Files.delete(file);
                case 1 -> FileKind.truncate(file, random.nextLong(Files.size(file) + 1));
                default -> {}
            }
        }
    }

    private static void copy(Path from, Path to) {
        try (Stream<Path> all = Files.walk(from)) {
            for (Path each : all.toList()) {
                Files.copy(each, to.resolve(from.relativize(each)));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
