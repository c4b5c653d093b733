package io.flotilla.example.chaos;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** A small tmpfs for one node's data, which can be filled without affecting other processes. */
public final class SmallDisk implements AutoCloseable {
    private static final int SIZE_MB = 192;
    private static final long COMMAND_SECONDS = 10;
    private static final String FILLER = "filler";

    private final Path directory;
    private final String mountFailure;

    /** Tries to mount the file system, and creates the directory if needed. {@link #mountFailure} reports a failure. */
    SmallDisk(Path directory) throws IOException {
        this.directory = Files.createDirectories(directory);
        mountFailure =
                run("mount", "-t", "tmpfs", "-o", "size=" + SIZE_MB + "m", "flotilla-chaos", directory.toString());
    }

    /** Returns why the file system could not be mounted; empty if it is mounted. */
    public String mountFailure() {
        return mountFailure;
    }

    /** Fills all free space. */
    public void fill() throws IOException {
        byte[] piece = new byte[64 * 1024];
        try (OutputStream out = Files.newOutputStream(directory.resolve(FILLER))) {
            for (long written = 0; written < (long) SIZE_MB << 20; written += piece.length) {
                out.write(piece);
            }
        } catch (IOException e) {
            return; // the disk is full, as intended
        }
        throw new IOException(directory + " holds more than its size of " + SIZE_MB + " MiB");
    }

    /** Undoes {@link #fill}. */
    public void free() throws IOException {
        Files.deleteIfExists(directory.resolve(FILLER));
    }

    /** Unmounts the file system. The node must have exited. */
    @Override
    public void close() {
        if (mountFailure.isEmpty()) {
            String problem = run("umount", directory.toString());
            if (!problem.isEmpty()) {
                System.err.println("cannot unmount " + directory + ": " + problem);
            }
        }
    }

    /**
     * Unmounts the file system, and keeps its contents, except the filler, in the mount point. The node must have
     * exited. If copying fails, it stays mounted and the error goes to standard error.
     */
    void closeAndKeep() {
        if (!mountFailure.isEmpty()) {
            return; // a plain directory
        }
        Path copy = directory.resolveSibling(directory.getFileName() + "-copy");
        try {
            free();
            copy(directory, copy);
            close();
            Files.delete(directory);
            Files.move(copy, directory, StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException e) {
            System.err.println(
                    "check whether " + directory + " is still mounted; its contents could not be moved: " + e);
        }
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> all = Files.walk(from)) { // lists a directory before its contents
            for (Path path : all.toList()) {
                Files.copy(path, to.resolve(from.relativize(path).toString()));
            }
        }
    }

    /** Runs a command. Returns its error, or an empty string on success. */
    static String run(String... command) {
        try {
            Process process =
                    new ProcessBuilder(command).redirectErrorStream(true).start();
            String output =
                    new String(process.getInputStream().readAllBytes(), java.nio.charset.Charset.defaultCharset());
            if (!process.waitFor(COMMAND_SECONDS, TimeUnit.SECONDS)) {
                process.destroyForcibly();
                return String.join(" ", command) + " timed out";
            }
            return process.exitValue() == 0 ? "" : output.strip() + " (exit code " + process.exitValue() + ")";
        } catch (IOException e) {
            return String.valueOf(e.getMessage());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return "interrupted";
        }
    }
}
