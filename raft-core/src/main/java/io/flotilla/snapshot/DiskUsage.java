package io.flotilla.snapshot;

import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** The space on a disk at one moment, in bytes. */
public record DiskUsage(FileStore disk, long freeBytes, long totalBytes) {
    private static final long MAX_RESERVE_BYTES = 2L << 30;

    /** Measures the disk on which {@code path} is or would be; null if its file system does not tell. Blocks. */
    public static @Nullable DiskUsage of(Path path) {
        Path existing = path.toAbsolutePath();
        while (existing != null && !Files.exists(existing)) {
            existing = existing.getParent();
        }
        try {
            if (existing == null) {
                return null;
            }
            FileStore disk = Files.getFileStore(existing);
            long totalBytes = disk.getTotalSpace();
            return totalBytes <= 0 ? null : new DiskUsage(disk, disk.getUsableSpace(), totalBytes);
        } catch (IOException | UnsupportedOperationException e) {
            return null;
        }
    }

    /** The space that is left to the replicas that are already on the disk. */
    public long reserveBytes() {
        return reserveOf(totalBytes);
    }

    public static long reserveOf(long totalBytes) {
        return Math.min(MAX_RESERVE_BYTES, totalBytes / 10);
    }

    /** The space that a snapshot of this length must leave even if it may use the reserve. */
    long floorBytes(long length) {
        return Math.min(length, reserveBytes() / 8);
    }

    public boolean isLow() {
        return freeBytes < reserveBytes();
    }

    /** Below this, followers pause, and RocksDB runs no compaction. No leader admits a command that goes so far. */
    public static long floorOf(long reserveBytes) {
        return reserveBytes / 16;
    }
}
