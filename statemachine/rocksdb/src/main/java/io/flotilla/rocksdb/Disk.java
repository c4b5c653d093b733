package io.flotilla.rocksdb;

import io.flotilla.snapshot.DiskUsage;
import java.io.IOException;
import java.nio.file.Path;

/**
 * The disk of the databases at one moment, and the rules by which compactions use its reserve. The engine admits
 * commands that may add data down to a quarter of it. A compaction is stopped below a sixteenth.
 *
 * @param reserveBytes as the engine defines it
 */
record Disk(long freeBytes, long reserveBytes) {
    /** For a file system that does not tell its size. */
    private static final Disk UNKNOWN = new Disk(1L << 50, DiskUsage.reserveOf(1L << 50));

    private static final long MIN_FILE_BYTES = 64 << 10;

    /** Measures the disk on which {@code path} is or would be. Blocks. */
    static Disk of(Path path) {
        for (Path each = path.toAbsolutePath(); each != null; each = each.getParent()) {
            long totalBytes = each.toFile().getTotalSpace(); // 0 if it does not exist
            if (totalBytes > 0) {
                return new Disk(each.toFile().getUsableSpace(), DiskUsage.reserveOf(totalBytes));
            }
        }
        return UNKNOWN;
    }

    /**
     * The most that a compaction may read, because its output can be as large; it can be negative. Commands continue
     * meanwhile, so it leaves them the reserve, or else half of the free space, and at least an eighth of the reserve.
     */
    long roomBytes() {
        return freeBytes - Math.max(reserveBytes / 8, Math.min(reserveBytes, freeBytes / 2));
    }

    /** The free space with which {@link #roomBytes} is this much. */
    long freeBytesFor(long roomBytes) {
        return roomBytes + Math.max(reserveBytes / 8, Math.min(reserveBytes, roomBytes));
    }

    boolean isBelowFloor() {
        return freeBytes < DiskUsage.floorOf(reserveBytes);
    }

    /** Whether RocksDB can flush, and compact a little. The engine restarts replicas by the same rule. */
    boolean hasRoomToResume() {
        return freeBytes >= reserveBytes / 4;
    }

    /** Ends a copy before the disk is full, because deleting a part of a copy needs space too. */
    void requireRoomForCopy(Path directory) throws IOException {
        if (!hasRoomToResume()) {
            throw new IOException("not enough disk space for a second copy of the state; free space in " + directory);
        }
    }

    /** Whether commands are refused for lack of space, or soon will be. */
    boolean isLow() {
        return freeBytes < reserveBytes + reserveBytes / 2;
    }

    /** A flush, and a compaction of its file with a few others, must fit into the reserve. */
    long maxMemtableBytes() {
        return Math.max(MIN_FILE_BYTES, reserveBytes / 16);
    }

    /** See {@link #maxMemtableBytes}. */
    long maxTableBytes() {
        return Math.max(MIN_FILE_BYTES, reserveBytes / 32);
    }
}
