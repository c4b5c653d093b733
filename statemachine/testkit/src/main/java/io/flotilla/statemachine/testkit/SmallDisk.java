package io.flotilla.statemachine.testkit;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.charset.Charset;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.stream.Stream;

/**
 * A small file system that can be filled without affecting other processes. It needs the right to mount. Without that
 * right, {@link #mount} and {@link #mountBtrfs} skip the test; the other methods work without JUnit. Not thread safe.
 *
 * @param path the mount point
 */
public record SmallDisk(Path path) implements AutoCloseable {
    private static final int PIECE_BYTES = 64 * 1024;
    private static final String FILLER = "filler";

    /** Mounts a tmpfs as {@code disk} in {@code parent}, or skips the test. */
    public static SmallDisk mount(Path parent, int megabytes) throws IOException, InterruptedException {
        Path path = Files.createDirectories(parent.resolve("disk"));
        skipUnless(run(mountTmpfs(path, megabytes)), "this user may not mount a small file system");
        return new SmallDisk(path);
    }

    /** As {@link #mount}, with btrfs in a file of at least 110 megabytes. It also needs {@code mkfs.btrfs}. */
    public static SmallDisk mountBtrfs(Path parent, int megabytes) throws IOException, InterruptedException {
        Path image = parent.resolve("disk.image");
        try (RandomAccessFile file = new RandomAccessFile(image.toFile(), "rw")) {
            file.setLength((long) megabytes << 20);
        }
        Path path = Files.createDirectories(parent.resolve("disk"));
        skipUnless(
                run("mkfs.btrfs", "-q", image.toString())
                        && run("mount", "-o", "loop", image.toString(), path.toString()),
                "no btrfs can be made and mounted here");
        return new SmallDisk(path);
    }

    /**
     * Mounts a tmpfs on a directory, which is created if needed.
     *
     * @throws IOException with the reason, if it cannot be mounted
     */
    public static SmallDisk mountAt(Path path, int megabytes) throws IOException {
        require(mountTmpfs(Files.createDirectories(path), megabytes));
        return new SmallDisk(path);
    }

    private static String[] mountTmpfs(Path path, int megabytes) {
        return new String[] {"mount", "-t", "tmpfs", "-o", "size=" + megabytes + "m", "tmpfs", path.toString()};
    }

    private static void skipUnless(boolean mounted, String reason) {
        if (!mounted) {
            System.out.println("SKIPPED: " + reason);
        }
        assumeTrue(mounted, reason);
    }

    /** Takes all the space but about {@code spareBytes}; deleting the returned file gives it back. */
    public Path fill(long spareBytes) throws IOException {
        Path filler = path.resolve(FILLER);
        byte[] bytes = new byte[PIECE_BYTES];
        try (OutputStream out = Files.newOutputStream(filler)) {
            long left = path.toFile().getUsableSpace() - spareBytes;
            while (left > 0) {
                int piece = (int) Math.min(left, bytes.length);
                out.write(bytes, 0, piece);
                left -= piece;
            }
        }
        return filler;
    }

    /** Takes space until a write fails, even if free space is an estimate; deleting the returned file gives it back. */
    public Path fillUp() throws IOException {
        Path filler = path.resolve(FILLER);
        byte[] bytes = new byte[PIECE_BYTES];
        try (OutputStream out = Files.newOutputStream(filler)) {
            while (true) {
                out.write(bytes);
            }
        } catch (FileSystemException e) {
            throw e; // the file could not be created
        } catch (IOException e) {
            // A copy-on-write file system refuses writes while it still reports some free space.
            if (path.toFile().getUsableSpace() > path.toFile().getTotalSpace() / 4) {
                throw e;
            }
            return filler;
        }
    }

    /** Undoes {@link #fill} and {@link #fillUp}. */
    public void free() throws IOException {
        Files.deleteIfExists(path.resolve(FILLER));
    }

    /** No write succeeds from now on. */
    public void makeReadOnly() throws InterruptedException {
        if (!run("mount", "-o", "remount,ro", path.toString())) {
            throw new AssertionError("cannot remount " + path + " read-only");
        }
    }

    /** Unmounts the file system, which discards its contents. No file on it may be open. */
    public void unmount() throws IOException {
        require("umount", path.toString());
    }

    /**
     * As {@link #unmount}, but keeps the contents, except the filler, in the mount point. It stays mounted if they
     * cannot be copied.
     */
    public void unmountAndKeep() throws IOException {
        free();
        Path copy = path.resolveSibling(path.getFileName() + "-copy");
        try (Stream<Path> all = Files.walk(path)) { // lists a directory before its contents
            for (Path each : all.toList()) {
                Files.copy(each, copy.resolve(path.relativize(each).toString()));
            }
        }
        unmount();
        Files.delete(path);
        Files.move(copy, path, StandardCopyOption.ATOMIC_MOVE);
    }

    /** As {@link #unmount}, but a failure fails the test. */
    @Override
    public void close() throws InterruptedException {
        if (!run("umount", path.toString())) {
            throw new AssertionError("cannot unmount " + path);
        }
    }

    /** Returns whether the command succeeds. */
    static boolean run(String... command) throws InterruptedException {
        return errorOf(command).isEmpty();
    }

    private static void require(String... command) throws IOException {
        String error;
        try {
            error = errorOf(command);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            error = "interrupted";
        }
        if (!error.isEmpty()) {
            throw new IOException(error);
        }
    }

    /** Runs a command. Returns its error, or an empty string on success. */
    private static String errorOf(String... command) throws InterruptedException {
        try {
            Process process =
                    new ProcessBuilder(command).redirectErrorStream(true).start();
            String output = new String(process.getInputStream().readAllBytes(), Charset.defaultCharset());
            int exitCode = process.waitFor();
            return exitCode == 0 ? "" : output.strip() + " (exit code " + exitCode + ")";
        } catch (IOException e) {
            return String.valueOf(e.getMessage());
        }
    }
}
