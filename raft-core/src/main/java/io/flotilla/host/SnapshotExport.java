package io.flotilla.host;

import io.flotilla.FlotillaException;
import io.flotilla.SnapshotInfo;
import io.flotilla.codec.StoredRecord.SnapshotRecord;
import io.flotilla.config.Limits;
import io.flotilla.engine.Engine;
import io.flotilla.host.calls.RequestIntake;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.request.ReadRequest;
import io.flotilla.request.Request;
import io.flotilla.request.SnapshotRequest;
import io.flotilla.snapshot.CorruptSnapshotException;
import io.flotilla.snapshot.FileSnapshotStorage;
import io.flotilla.snapshot.SnapshotReader;
import io.flotilla.spi.SnapshotStorage;
import io.flotilla.spi.SnapshotStorage.NewFile;
import io.flotilla.spi.SnapshotStorage.StoredFile;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;

/** Copies snapshots out of a host's storage. */
public final class SnapshotExport {
    private static final int PART_BYTES = 1 << 20;

    /** An export waits this many election timeouts for a quorum, which is enough for two elections. */
    private static final int QUORUM_TIMEOUTS = 5;

    private SnapshotExport() {}

    /** Brings the replica up to date if a quorum is reachable, takes a snapshot and copies it to a file. Blocks. */
    public static SnapshotInfo export(Engine engine, RequestIntake requests, long groupId, Path target) {
        requests.requireFullReplica(groupId);
        boolean linearizable = catchUp(engine, requests, groupId);
        ReplicaHandle handle = requests.requireMember(groupId);
        if (handle.isStuck()
                || (handle.machine().appliedIndex() == 0 && !handle.status().hasFailed())) {
            throw new FlotillaException.SnapshotFailed(
                    handle.key() + " cannot take a snapshot now: " + handle.statusText(), null);
        }
        handle.beginExport();
        try {
            for (int attempt = 1; ; attempt++) {
                // A repeated request finds the damage that the copy has met, and takes a new snapshot.
                Duration timeout = Limits.MAX_TIMEOUT;
                engine.await(requests.submit(new SnapshotRequest(groupId, timeout.toNanos(), false)), timeout);
                try {
                    return copyNewest(engine.snapshots(), requests.requireMember(groupId), target, linearizable);
                } catch (IOException e) {
                    if (attempt == 2
                            || !(e instanceof CorruptSnapshotException || e instanceof FileNotFoundException)) {
                        throw new FlotillaException.SnapshotFailed(
                                handle.key() + " snapshot cannot be exported: " + e, e);
                    }
                }
            }
        } finally {
            handle.endExport();
        }
    }

    /** Returns whether the replica has applied all acknowledged writes. Waits for as long as it is catching up. */
    private static boolean catchUp(Engine engine, RequestIntake requests, long groupId) {
        while (true) {
            ReplicaHandle before = requests.requireMember(groupId);
            long progress = before.machine().appliedIndex() + before.fetchedBytes();
            Duration timeout =
                    Duration.ofMillis((long) QUORUM_TIMEOUTS * before.config().electionTimeoutMs());
            try {
                engine.await(
                        requests.submit(new ReadRequest(groupId, ReadRequest.BARRIER, Request.timeoutNs(timeout))),
                        Limits.MAX_TIMEOUT);
                return true;
            } catch (FlotillaException.NoLeader | FlotillaException.DeadlineExceeded e) {
                if (Thread.currentThread().isInterrupted()) {
                    throw e;
                }
                ReplicaHandle now = requests.requireMember(groupId);
                boolean catchingUp =
                        now.machine().isBusy() || now.machine().appliedIndex() + now.fetchedBytes() != progress;
                if (!catchingUp || now.isStuck() || !now.leader().isKnown()) {
                    return false;
                }
            }
        }
    }

    /**
     * Copies the newest snapshot of a replica, which must have one. Blocks.
     *
     * @throws IOException if it is damaged or cannot be copied; {@code target} is then unchanged
     */
    private static SnapshotInfo copyNewest(
            SnapshotStorage storage, ReplicaHandle handle, Path target, boolean linearizable) throws IOException {
        SnapshotRecord record = handle.snapshot();
        while (record != null) {
            try (StoredFile file = storage.open(record.name())) {
                new SnapshotReader(file).verify();
                copy(file, target);
                return new SnapshotInfo(record.groupId(), record.index(), record.term(), file.length(), linearizable);
            } catch (FileNotFoundException e) {
                SnapshotRecord newer = handle.snapshot();
                if (record.equals(newer)) {
                    throw e;
                }
                record = newer; // a newer snapshot has replaced the one that was to be copied
            }
        }
        throw new FlotillaException.SnapshotFailed(handle.key() + " was replaced during the export; try again", null);
    }

    private static void copy(StoredFile file, Path target) throws IOException {
        byte[] part = new byte[PART_BYTES];
        try (NewFile copy = FileSnapshotStorage.newFile(target)) {
            long position = 0;
            for (int read = file.read(0, part, 0, part.length); read > 0; ) {
                copy.write(part, 0, read);
                position += read;
                read = file.read(position, part, 0, part.length);
            }
            copy.commit();
        }
    }
}
