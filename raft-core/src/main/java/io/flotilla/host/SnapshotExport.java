package io.flotilla.host;

import io.flotilla.FlotillaException;
import io.flotilla.OpenSnapshot;
import io.flotilla.SnapshotInfo;
import io.flotilla.codec.StoredRecord.SnapshotRecord;
import io.flotilla.config.Limits;
import io.flotilla.engine.runtime.HostThreads;
import io.flotilla.host.calls.RequestIntake;
import io.flotilla.internal.SnapshotCut;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.request.ReadRequest;
import io.flotilla.request.Request;
import io.flotilla.request.SnapshotRequest;
import io.flotilla.snapshot.CorruptSnapshotException;
import io.flotilla.snapshot.DiskSpace;
import io.flotilla.snapshot.ExportedFile;
import io.flotilla.snapshot.FileSnapshotStorage;
import io.flotilla.snapshot.SnapshotReader;
import io.flotilla.spi.SnapshotStorage;
import io.flotilla.spi.SnapshotStorage.NewFile;
import io.flotilla.spi.SnapshotStorage.StoredFile;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.concurrent.CompletableFuture;
import org.agrona.CloseHelper;

/** Copies snapshots out of a host's storage. */
record SnapshotExport(HostThreads threads, SnapshotStorage storage, RequestIntake requests) {
    private static final int PART_BYTES = 1 << 20;

    /** An export waits this many election timeouts for a quorum, which is enough for two elections. */
    private static final int QUORUM_TIMEOUTS = 5;

    /** Copies what {@link #open} returns to a file, which is unchanged after a failure. Blocks. */
    SnapshotInfo export(long groupId, Path target) {
        return copy(open(groupId), target);
    }

    /** As {@link #export}, with what the replica has applied. It asks no other host. */
    SnapshotInfo exportStale(long groupId, Path target) {
        requests.requireFullReplica(groupId);
        return copy(take(groupId, false), target);
    }

    private static SnapshotInfo copy(OpenSnapshot snapshot, Path target) {
        long groupId = snapshot.info().groupId();
        try (snapshot;
                NewFile copy = FileSnapshotStorage.newFile(target)) {
            // Only now, because newFile frees the space of killed exports.
            DiskSpace.requireAll(
                    Collections.singletonMap(target, snapshot.info().bytes()));
            for (long position = 0; position < snapshot.info().bytes(); position += PART_BYTES) {
                copy.write(snapshot.read(position, PART_BYTES));
            }
            copy.commit();
            return snapshot.info();
        } catch (IOException e) {
            throw new FlotillaException.SnapshotFailed("group " + groupId + " snapshot cannot be exported: " + e, e);
        }
    }

    /** Brings the replica up to date, takes a snapshot and verifies it. Blocks. */
    OpenSnapshot open(long groupId) {
        requests.requireFullReplica(groupId);
        if (!catchUp(groupId)) {
            throw new FlotillaException.SnapshotFailed(
                    "group " + groupId
                            + " is not exported, because no leader with a quorum has confirmed that this replica"
                            + " has every acknowledged write; export it on another host, or when the group has a quorum."
                            + " Groups.exportStaleSnapshot saves what this host has",
                    new FlotillaException.NoLeader(groupId));
        }
        return take(groupId, true);
    }

    private OpenSnapshot take(long groupId, boolean linearizable) {
        ReplicaHandle handle = beginExport(groupId);
        try {
            for (int attempt = 1; ; attempt++) {
                // A repeated request finds the damage that the verification has met, and takes a new snapshot.
                Duration timeout = Limits.MAX_TIMEOUT;
                threads.await(requests.submit(new SnapshotRequest(groupId, timeout.toNanos(), false)), timeout);
                try {
                    return openNewest(requests.requireMember(groupId), linearizable);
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

    /** Brings the replica up to date, and returns once its state is captured. Blocks. */
    SnapshotCut cut(long groupId) {
        requests.requireFullReplica(groupId);
        if (!catchUp(groupId)) {
            throw new FlotillaException.NoLeader(groupId);
        }
        ReplicaHandle handle = beginExport(groupId);
        CompletableFuture<Boolean> captured = new CompletableFuture<>();
        Cut cut = new Cut(
                threads,
                CompletableFuture.completedFuture(groupId)
                        .thenCompose(group -> requests.submit(
                                new SnapshotRequest(group, Limits.MAX_TIMEOUT.toNanos(), false, captured)))
                        .thenApply(saved -> openSaved(handle, saved))
                        .whenComplete((opened, failure) -> handle.endExport()));
        try {
            threads.await(CompletableFuture.anyOf(captured, cut.saved), Limits.MAX_TIMEOUT);
        } catch (RuntimeException e) {
            cut.close();
            throw e;
        }
        return cut;
    }

    private ReplicaHandle beginExport(long groupId) {
        ReplicaHandle handle = requests.requireMember(groupId);
        if (handle.isStuck()
                || (handle.machine().appliedIndex() == 0 && !handle.status().hasFailed())) {
            throw new FlotillaException.SnapshotFailed(
                    handle.key() + " cannot take a snapshot now: " + handle.statusText(), null);
        }
        handle.beginExport();
        return handle;
    }

    /** Opens exactly this snapshot, so that no later one replaces it. It reads nothing. */
    private Opened openSaved(ReplicaHandle handle, SnapshotInfo saved) {
        SnapshotRecord record = handle.snapshot();
        try {
            if (record == null || record.index() != saved.index()) {
                throw new FileNotFoundException("a later snapshot has replaced it");
            }
            return new Opened(
                    storage.open(record.name()),
                    new SnapshotInfo(saved.groupId(), saved.index(), saved.term(), saved.bytes(), true));
        } catch (IOException e) {
            throw new FlotillaException.SnapshotFailed(handle.key() + " has lost its cut: " + e, e);
        }
    }

    /** Returns whether the replica has applied all acknowledged writes. Waits for as long as it is catching up. */
    private boolean catchUp(long groupId) {
        while (true) {
            ReplicaHandle before = requests.requireMember(groupId);
            long progress = before.machine().appliedIndex() + before.fetchedBytes();
            Duration timeout =
                    Duration.ofMillis((long) QUORUM_TIMEOUTS * before.config().electionTimeoutMs());
            try {
                threads.await(
                        requests.submit(new ReadRequest(groupId, ReadRequest.BARRIER, Request.timeoutNs(timeout))),
                        Limits.MAX_TIMEOUT);
                return true;
            } catch (FlotillaException.NoLeader | FlotillaException.DeadlineExceeded e) {
                ReplicaHandle now = requests.requireMember(groupId);
                boolean catchingUp =
                        now.machine().isBusy() || now.machine().appliedIndex() + now.fetchedBytes() != progress;
                if (!catchingUp || now.isStuck() || !now.leader().isKnown()) {
                    return false;
                }
            }
        }
    }

    /** Opens the newest snapshot of a replica, which must have one. Throws if it is damaged. Blocks. */
    private OpenSnapshot openNewest(ReplicaHandle handle, boolean linearizable) throws IOException {
        SnapshotRecord record = handle.snapshot();
        while (record != null) {
            try {
                StoredFile file = storage.open(record.name());
                try {
                    new SnapshotReader(file).verify();
                } catch (IOException | RuntimeException e) {
                    file.close();
                    throw e;
                }
                return new Opened(
                        file,
                        new SnapshotInfo(record.groupId(), record.index(), record.term(), file.length(), linearizable));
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

    /** The snapshot has just been read for its checksums, and the caller's copy is checked against those. */
    private record Cut(HostThreads threads, CompletableFuture<Opened> saved) implements SnapshotCut {
        @Override
        public OpenSnapshot open() {
            return threads.await(saved.copy(), Limits.MAX_TIMEOUT);
        }

        @Override
        public void close() {
            var unused = saved.thenAccept(CloseHelper::quietClose);
        }
    }

    private static final class Opened implements OpenSnapshot {
        private final StoredFile file;
        private final SnapshotInfo info;
        private boolean closed;

        Opened(StoredFile file, SnapshotInfo info) {
            this.file = new ExportedFile(file);
            this.info = info;
        }

        @Override
        public SnapshotInfo info() {
            return info;
        }

        @Override
        public synchronized byte[] read(long position, int length) throws IOException {
            if (position < 0 || length < 0) {
                throw new FlotillaException.InvalidRequest(
                        "position and length must not be negative, but are " + position + " and " + length);
            }
            if (closed) {
                throw new IOException("the snapshot is closed");
            }
            byte[] bytes = new byte[(int) Math.max(0, Math.min(length, info.bytes() - position))];
            for (int done = 0; done < bytes.length; ) {
                int count = file.read(position + done, bytes, done, bytes.length - done);
                if (count <= 0) {
                    throw new CorruptSnapshotException(
                            "the snapshot ends at " + (position + done) + " of " + info.bytes() + " bytes");
                }
                done += count;
            }
            return bytes;
        }

        @Override
        public synchronized void close() throws IOException {
            if (!closed) {
                closed = true;
                file.close();
            }
        }
    }
}
