package io.flotilla.host.placement;

import io.flotilla.ClientAccess.Role;
import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.host.calls.Deadline;
import io.flotilla.host.calls.HostService;
import io.flotilla.host.calls.ServiceCodec;
import io.flotilla.host.names.NameRules;
import io.flotilla.host.names.NameServices;
import io.flotilla.host.names.NameServices.Imported;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.request.Futures;
import io.flotilla.snapshot.HostSnapshots;
import io.flotilla.snapshot.SnapshotNames;
import io.flotilla.spi.SnapshotStorage.NewFile;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.agrona.CloseHelper;
import org.jspecify.annotations.Nullable;

/** Receives the files of restores into the snapshot storage, and has them imported. Thread safe. */
final class Uploads {
    /**
     * What a host has of a group that is being restored.
     *
     * @param exists whether it has an import in progress, a replica, or the tombstone of one
     * @param progress its work on the copy so far, in bytes, plus {@link #COMPLETE} once it is applied
     */
    record Copy(boolean exists, boolean isApplied, long progress) {
        /** More than any bytes, and small enough to be summed over all members. */
        static final long COMPLETE = 1L << 50;

        static final Copy NONE = new Copy(false, false, 0);
    }

    static final HostService<Long, Copy> COPY = new HostService<>(
            "flotilla.names.copy",
            ServiceCodec.LONG,
            new ServiceCodec<>(
                    copy -> ServiceCodec.longs(copy.exists ? 1 : 0, copy.isApplied ? 1 : 0, copy.progress),
                    in -> new Copy(in.getLong() != 0, in.getLong() != 0, in.getLong())));

    private final class Upload implements OpenTransfers.Transfer {
        final String fileName;
        final long fileBytes;

        // Guarded by this, which is held while the file is written.
        private @Nullable NewFile file;
        private boolean closed;

        private volatile long storedBytes;
        /** Null until the whole file is stored and its import has begun. Set under the lock of the uploads. */
        volatile @Nullable UploadImport importing;

        Upload(long groupId, long fileBytes) {
            this.fileName = SnapshotNames.ofUpload(groupId);
            this.fileBytes = fileBytes;
        }

        synchronized long append(long offset, byte[] bytes) throws IOException {
            if (closed) {
                throw new IOException("the upload has ended");
            } else if (offset != storedBytes || bytes.length == 0 || bytes.length > fileBytes - offset) {
                return storedBytes;
            }
            NewFile target = file == null ? create() : file;
            file = target;
            target.write(bytes);
            if (offset + bytes.length == fileBytes) {
                target.commit();
            }
            storedBytes = offset + bytes.length;
            return storedBytes;
        }

        /** The import copies the file once more. */
        private NewFile create() throws IOException {
            storage.space().requireForUpload(2 * Math.min(fileBytes, Long.MAX_VALUE / 4));
            return storage.create(fileName);
        }

        @Override
        public boolean isBusy() {
            UploadImport running = importing;
            return running != null && !running.ended.isDone();
        }

        @Override
        public synchronized void close() throws IOException {
            closed = true;
            CloseHelper.quietClose(file);
            storage.delete(fileName);
        }
    }

    private final PlacementContext host;
    private final RegistryRequests registry;
    private final HostSnapshots storage;
    private final OpenTransfers<Upload> open;

    Uploads(PlacementContext host, RegistryRequests registry) {
        this.host = host;
        this.registry = registry;
        this.storage = host.snapshots();
        this.open = new OpenTransfers<>(host, "uploads");
    }

    void register() {
        host.hostCalls()
                .registerForwarded(
                        NameServices.UPLOAD, Role.ADMIN, call -> call.transfer().host(), this::append);
        host.hostCalls()
                .registerForwarded(
                        NameServices.IMPORT, Role.ADMIN, call -> call.start().host(), this::importFile);
        host.hostCalls().register(COPY, groupId -> CompletableFuture.completedFuture(copyOf(groupId)));
    }

    private CompletableFuture<Long> append(NameServices.Chunk chunk) {
        long groupId = chunk.transfer().key();
        NameRules.requireId(groupId);
        Upload upload = open.open(groupId, () -> new Upload(groupId, chunk.fileBytes()));
        return open.onFileThread(() -> {
            try {
                return upload.append(chunk.offset(), chunk.bytes());
            } catch (IOException e) {
                open.end(groupId);
                throw new FlotillaException.Unavailable(
                        Outcome.NOT_APPLIED,
                        "host " + host.network().hostId() + " cannot store the file: " + e.getMessage(),
                        e);
            }
        });
    }

    private CompletableFuture<Imported> importFile(NameServices.Import call) {
        NameRules.requireNew(call.restore().group());
        long groupId = call.restore().group().groupId();
        Upload upload = open.use(groupId);
        if (upload == null || upload.storedBytes < upload.fileBytes) {
            throw Deadline.notYet("host " + host.network().hostId() + " no longer has the upload");
        }
        CompletableFuture<?> ended = startOnce(upload, call).ended;
        if (!ended.isDone()) {
            return CompletableFuture.completedFuture(new Imported(false, ""));
        }
        open.end(groupId);
        return ended.handle((done, cause) -> {
            FlotillaException failure = cause == null ? null : Futures.toFlotillaException(cause);
            if (failure == null) {
                return new Imported(true, "");
            } else if (failure instanceof FlotillaException.BadSnapshot) {
                return new Imported(true, String.valueOf(failure.getMessage()));
            }
            throw failure; // the registry tells the caller what is left
        });
    }

    private UploadImport startOnce(Upload upload, NameServices.Import call) {
        UploadImport created;
        synchronized (this) {
            UploadImport known = upload.importing;
            if (known != null) {
                return known;
            }
            created = new UploadImport(host, registry, upload.fileName, call);
            upload.importing = created;
        }
        created.start();
        return created;
    }

    /** Looks at the import first, because its replica is recorded before it ends. */
    private Copy copyOf(long groupId) {
        Upload upload = open.peek(groupId);
        UploadImport running = upload == null ? null : upload.importing;
        if (running != null && !running.ended.isDone()) {
            return new Copy(true, false, running.progress());
        }
        ReplicaHandle handle = host.replicas().member(groupId);
        if (handle == null) {
            return new Copy(host.catalog().uidOf(groupId) != 0, false, 0);
        }
        boolean isApplied =
                handle.machine().appliedIndex() > 0 && handle.status().isActive();
        return new Copy(true, isApplied, (isApplied ? Copy.COMPLETE : 0) + handle.snapshotProgress());
    }
}
