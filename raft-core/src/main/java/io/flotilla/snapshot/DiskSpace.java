package io.flotilla.snapshot;

import io.flotilla.statemachine.directory.ReplicaDirectory;
import io.flotilla.statemachine.directory.StateHome;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Keeps snapshot transfers from filling a host's disks. A new member's snapshot must fit beside the other transfers and
 * the disk's reserve. A voter's may use most of the reserve, and goes before those of new members, because its group
 * may have no quorum without it. Thread safe; no disk is called under the lock.
 *
 * <p>The receiver checks the space again before each chunk.
 */
public final class DiskSpace {
    /** The bytes that a snapshot has yet to take on one disk. */
    static final class Claim {
        private final String name;
        private final Path path;
        private final FileStore disk;
        private final boolean voter;
        private final long keptBytes;
        private volatile long pendingBytes;

        private Claim(String name, Path path, DiskUsage usage, long length, boolean voter) {
            this.name = name;
            this.path = path;
            this.disk = usage.disk();
            this.voter = voter;
            this.keptBytes = voter ? usage.floorBytes(length) : usage.reserveBytes();
            this.pendingBytes = length;
        }

        /** Checks that the rest still fits. Other writers may have taken half of the kept space meanwhile. Blocks. */
        void beforeWrite(int bytes) throws IOException {
            require(path, disk.getUsableSpace(), pendingBytes, keptBytes / 2);
            long rest = pendingBytes - bytes; // only the transfer's thread writes
            pendingBytes = rest;
        }
    }

    private final @Nullable Path snapshotDirectory;
    private final @Nullable Path stateDirectory;
    /** Guarded by {@code this}. */
    private final List<Claim> claims = new ArrayList<>();

    private final DiskReports reports = new DiskReports();

    /** The roots of state directories whose disk was within its reserve a moment ago. */
    private volatile Map<Path, DiskUsage> lowStateDisks = Map.of();

    /** Each directory is null if it is unknown, and its disk is then not protected. */
    public DiskSpace(@Nullable Path snapshotDirectory, @Nullable Path stateDirectory) {
        this.snapshotDirectory = snapshotDirectory;
        this.stateDirectory = stateDirectory;
    }

    /** Whether a disk of the state machines had less free space than its reserve a moment ago. Does not block. */
    public boolean isStateDiskLow() {
        return !lowStateDisks.isEmpty();
    }

    public DiskReports reports() {
        return reports;
    }

    public void setLowStateDisks(Map<Path, DiskUsage> byRoot) {
        lowStateDisks = byRoot;
    }

    /** Whether the disk of a replica's directory was below its floor a moment ago. Does not block. */
    public boolean isStateDiskFull(Path directory) {
        DiskUsage usage = lowUsageOf(directory);
        return usage != null && usage.freeBytes() < DiskUsage.floorOf(usage.reserveBytes());
    }

    /** Whether that disk has room for the recovery of a state machine, and for its next writes. Does not block. */
    public boolean hasRoomToOpen(Path directory) {
        DiskUsage usage = lowUsageOf(directory);
        return usage == null || usage.freeBytes() >= usage.reserveBytes() / 4;
    }

    private @Nullable DiskUsage lowUsageOf(Path directory) {
        Map<Path, DiskUsage> low = lowStateDisks;
        return low.isEmpty() ? null : low.get(directory.getParent());
    }

    /**
     * Claims the space for a snapshot from a peer, until it is written or {@linkplain #release released}. Blocks.
     *
     * @return null if the disk is unknown
     * @throws IOException if it does not fit; the caller must release the name
     */
    @Nullable
    Claim claim(String name, long length, IncomingSnapshot.Receiver receiver) throws IOException {
        StateHome home = receiver.home();
        Path state = home == null ? stateDirectory : home.path().getParent();
        if (home instanceof ReplicaDirectory) {
            return claim(name, state, length, receiver.voter());
        }
        if (receiver.onDisk() && (home != null || !receiver.voter())) {
            claim(name, state, length, receiver.voter()); // the restore makes a second copy before the file is deleted
        }
        return claim(name, snapshotDirectory, length, receiver.voter());
    }

    private @Nullable Claim claim(String name, @Nullable Path path, long length, boolean voter) throws IOException {
        DiskUsage usage = path == null ? null : DiskUsage.of(path);
        if (path == null || usage == null) {
            return null;
        }
        Claim claim = new Claim(name, path, usage, length, voter);
        synchronized (this) {
            claims.removeIf(other -> other.pendingBytes == 0);
            long claimedBytes = claims.stream()
                    .filter(other -> other.disk.equals(claim.disk) && (other.voter || !voter))
                    .mapToLong(other -> other.pendingBytes)
                    .sum();
            require(path, usage.freeBytes(), length, claimedBytes + claim.keptBytes);
            claims.add(claim);
        }
        return claim;
    }

    synchronized void release(String name) {
        claims.removeIf(claim -> claim.name.equals(name));
    }

    /** Checks that the snapshot directory can take these bytes beside its reserve. Blocks. */
    public void requireForUpload(long bytes) throws IOException {
        DiskUsage usage = snapshotDirectory == null ? null : DiskUsage.of(snapshotDirectory);
        if (snapshotDirectory != null && usage != null) {
            require(snapshotDirectory, usage.freeBytes(), bytes, usage.reserveBytes());
        }
    }

    /** Checks that a file that is being saved for a transfer may grow by {@code moreBytes}. Blocks. */
    void requireForSave(long writtenBytes, long moreBytes) throws IOException {
        DiskUsage usage = snapshotDirectory == null ? null : DiskUsage.of(snapshotDirectory);
        if (snapshotDirectory != null && usage != null) {
            require(snapshotDirectory, usage.freeBytes(), moreBytes, usage.floorBytes(writtenBytes));
        }
    }

    /** Checks that all these directories, which may share disks, can grow by their bytes. Blocks. */
    public static void requireAll(Map<Path, Long> bytes) throws IOException {
        Map<FileStore, Long> byDisk = new LinkedHashMap<>();
        Map<Path, DiskUsage> disks = new TreeMap<>();
        bytes.forEach((path, more) -> {
            DiskUsage usage = DiskUsage.of(path);
            if (usage != null) {
                disks.put(path, usage);
                byDisk.merge(usage.disk(), more, Long::sum);
            }
        });
        for (Map.Entry<Path, DiskUsage> each : disks.entrySet()) {
            DiskUsage usage = each.getValue();
            long sum = byDisk.getOrDefault(usage.disk(), 0L);
            require(each.getKey(), usage.freeBytes(), sum, usage.floorBytes(sum));
        }
    }

    private static void require(Path path, long freeBytes, long neededBytes, long keptBytes) throws IOException {
        if (freeBytes - keptBytes < neededBytes) {
            throw new IOException("not enough disk space: the snapshot needs " + neededBytes + " more bytes, "
                    + freeBytes + " are free, and " + keptBytes + " are reserved; free space in " + path);
        }
    }
}
