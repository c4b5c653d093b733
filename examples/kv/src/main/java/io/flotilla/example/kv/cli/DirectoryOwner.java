package io.flotilla.example.kv.cli;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import io.flotilla.example.kv.config.NodeRecord;
import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;

/**
 * Gives the files that root creates in a data directory to the directory's owner, as whom the node runs. Create it
 * before the command writes, and close it afterwards. It does nothing for other users, who cannot give files away.
 */
final class DirectoryOwner implements AutoCloseable {
    private static final Integer ROOT = 0;

    /** Other entries of the directory, such as an operator's keys, keep their owner. */
    private static final List<String> NODE_ENTRIES = List.of("raft", "kv", "node.properties", NodeRecord.RESTORING);

    private final Path dataDir;

    /** The data directory, or its nearest parent that exists. */
    private final Path existing;

    private final List<Path> missing = new ArrayList<>();

    DirectoryOwner(Path dataDir) {
        this.dataDir = dataDir.toAbsolutePath().normalize();
        Path directory = this.dataDir;
        for (Path parent = directory.getParent(); parent != null && !Files.exists(directory); ) {
            missing.add(directory);
            directory = parent;
            parent = directory.getParent();
        }
        existing = directory;
    }

    @Override
    public void close() throws IOException {
        if (!dataDir.getFileSystem().supportedFileAttributeViews().contains("unix")
                || !"root".equals(System.getProperty("user.name"))
                || ROOT.equals(Files.getAttribute(existing, "unix:uid"))) {
            return;
        }
        for (Path directory : missing) {
            adopt(directory);
        }
        for (String name : NODE_ENTRIES) {
            Files.walkFileTree(dataDir.resolve(name), new Adoption());
        }
    }

    /** Never follows a link, because the directory's owner could point it at any file. */
    private void adopt(Path path) throws IOException {
        try {
            for (String id : List.of("unix:gid", "unix:uid")) {
                if (ROOT.equals(Files.getAttribute(path, id, NOFOLLOW_LINKS))) {
                    Files.setAttribute(path, id, Files.getAttribute(existing, id), NOFOLLOW_LINKS);
                }
            }
        } catch (NoSuchFileException gone) {
            // A running node has deleted it. The command has then failed to lock the directory.
        }
    }

    private final class Adoption extends SimpleFileVisitor<Path> {
        @Override
        public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) throws IOException {
            return visitFile(directory, attributes);
        }

        @Override
        public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
            adopt(file);
            return FileVisitResult.CONTINUE;
        }

        @Override
        public FileVisitResult visitFileFailed(Path file, IOException failure) throws IOException {
            if (failure instanceof NoSuchFileException) {
                return FileVisitResult.CONTINUE;
            }
            throw failure;
        }
    }
}
