package io.flotilla.statemachine.testkit;

import io.flotilla.statemachine.testkit.fs.CrashFileSystem;
import java.io.IOException;
import java.nio.file.Path;

/** A directory for an on-disk state machine that can show which files a crash would leave. Used by one thread. */
public interface CrashDisk extends AutoCloseable {
    /**
     * Simulates a killed process by copying the files. That loses the process's own buffers but keeps the page cache,
     * so it does not find a missing fsync. No background thread may change the files during the copy.
     *
     * @param scratch an empty directory
     */
    static CrashDisk processKill(Path scratch) {
        return new CopiedDisk(scratch);
    }

    /**
     * Simulates a power failure by copying the device of an ext4 file system. That also loses the page cache, even for
     * native code. It needs Linux, {@code mkfs.ext4} and the right to mount; without them the test is skipped.
     *
     * @param scratch an empty directory
     * @param megabytes the size of the file system in MiB, at least 8
     */
    static CrashDisk powerFailure(Path scratch, int megabytes) throws IOException, InterruptedException {
        return new LoopDisk(scratch, megabytes);
    }

    /**
     * Simulates a power failure on a {@link CrashFileSystem}, which is in memory. It needs no privileges, but suits
     * only state machines that reach their files through {@code java.nio}.
     */
    static CrashDisk inMemory() {
        CrashFileSystem system = new CrashFileSystem(0);
        return new CrashDisk() {
            @Override
            public Path directory() {
                return system.getPath("/");
            }

            @Override
            public Path crash() {
                system.crash(0);
                return directory();
            }
        };
    }

    /** Returns the directory for the state machine, which is empty at first. */
    Path directory() throws IOException;

    /** Returns a directory with the files that a crash would leave now. Call once. Blocks. */
    Path crash() throws IOException, InterruptedException;

    /** Releases both directories. Close their state machines first. */
    @Override
    default void close() throws InterruptedException {}
}
