package io.flotilla.logdb.internal;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.TimeUnit;

/**
 * Distinguishes a full disk from an I/O failure after a write has failed. LMDB reports a partial write as EIO, and free
 * space does not reflect quotas, so this class also tries a test write. Thread safe.
 */
public final class DiskRoom {
    private static final int EIO = 5;
    private static final int ENOSPC = 28;

    /** LMDB writes runs of pages of about this size, so less free space than this can explain a partial write. */
    private static final int RUN_BYTES = 1 << 20;

    /**
     * How long the disk counts as full after it was last found full. Space can be freed between a failed write and the
     * check, and a file system may report space before it can allocate it.
     */
    private static final long NEW_SPACE_NS = TimeUnit.SECONDS.toNanos(2);

    private static final String PROBE = "room.tmp";

    private final Path directory;

    /** When the disk was last found full. */
    private volatile long missingNs = System.nanoTime() - NEW_SPACE_NS;

    /** Creates a checker for {@code directory}, without accessing the disk. */
    public DiskRoom(Path directory) {
        this.directory = directory;
    }

    /** Returns whether LMDB's failure with errno {@code code} was caused by a lack of space. Blocks on disk I/O. */
    public boolean isMissing(int code) {
        if (recordIfFull(code == ENOSPC || code == SystemErrors.EDQUOT || (code == EIO && isDiskFull()))) {
            return true;
        }
        return code == EIO && System.nanoTime() - missingNs < NEW_SPACE_NS;
    }

    /** Returns whether a failed write through the JDK was caused by a lack of space. */
    public boolean isMissing(IOException failure) {
        return recordIfFull(SystemErrors.isOutOfSpace(failure) || isDiskFull());
    }

    private boolean recordIfFull(boolean missing) {
        if (missing) {
            missingNs = System.nanoTime();
        }
        return missing;
    }

    /** Whether the disk or a quota has no space for another run of pages. */
    private boolean isDiskFull() {
        if (directory.toFile().getUsableSpace() < RUN_BYTES) {
            return true;
        }
        // Unlike a channel, this stream ignores interrupts, which would hide a full disk.
        try (OutputStream probe = Files.newOutputStream(
                directory.resolve(PROBE), StandardOpenOption.CREATE, StandardOpenOption.DELETE_ON_CLOSE)) {
            probe.write(new byte[RUN_BYTES]);
            return false;
        } catch (IOException e) {
            return SystemErrors.isOutOfSpace(e);
        }
    }
}
