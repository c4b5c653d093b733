package io.flotilla.host.names;

import io.flotilla.FlotillaException;
import io.flotilla.NamedGroups;
import io.flotilla.Outcome;
import io.flotilla.codec.GroupUid;
import io.flotilla.host.calls.Deadline;
import io.flotilla.host.names.NameServices.Progress;
import io.flotilla.host.names.NameServices.Restore;
import io.flotilla.request.CallerFuture;
import io.flotilla.request.Futures;
import io.flotilla.snapshot.FileSnapshotStorage;
import io.flotilla.snapshot.SnapshotHeader;
import io.flotilla.snapshot.SnapshotReader;
import io.flotilla.spi.SnapshotStorage.StoredFile;
import java.io.EOFException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListSet;
import org.agrona.CloseHelper;
import org.jspecify.annotations.Nullable;

/**
 * One restore or replacement: it uploads the file, has it imported, and then asks for the stage until the name has the
 * new group. Only the upload needs this caller. Its steps run one at a time.
 */
public final class RestoreCall {
    private final NameCalls calls;
    private final FileThread files;
    private final String name;
    private final long expectedId;
    private final Path file;
    private final Deadline deadline;
    private final CallerFuture<Long> result = new CallerFuture<>();

    /** The hosts that may record the restore, and an empty id if this call has joined another one. */
    private final Set<String> importers = new ConcurrentSkipListSet<>();

    private volatile long groupId;
    private volatile long fingerprint;
    /** Where the new group starts, while its host imports the file; otherwise null. */
    private volatile NameServices.@Nullable Start importing;
    /** A failure that no repetition cures, and whose outcome is exact. */
    private volatile @Nullable FlotillaException fatal;

    private volatile @Nullable StoredFile source;

    RestoreCall(NameCalls calls, FileThread files, String name, long expectedId, Path file, Deadline deadline) {
        this.calls = calls;
        this.files = files;
        this.name = name;
        this.expectedId = expectedId;
        this.file = file;
        this.deadline = deadline;
        this.groupId = calls.newId();
    }

    /**
     * Identifies the state in a file. Its header is not enough, because separate clusters can write equal ones.
     *
     * @throws IOException if it must not replace the group that has this name
     */
    public static long fingerprint(StoredFile file, String name, long expectedId) throws IOException {
        SnapshotReader reader = new SnapshotReader(file);
        SnapshotHeader header = reader.header();
        String own = header.membership().membership().features().name();
        if (expectedId != 0 && !own.equals(name)) {
            throw new IOException("it is an export of "
                    + (own.isEmpty() ? "a group without a name" : CallerNames.quoted(own)) + ", not of "
                    + CallerNames.quoted(name) + "; restore it under a free name");
        }
        return GroupUid.ofImport(header.groupUid(), header.index(), file.length(), reader.declaredChecksum());
    }

    CompletableFuture<Long> start() {
        var unused = files.run(this::open, this::unreadable)
                .thenCompose(opened ->
                        deadline.retry("restoring " + CallerNames.quoted(name), Outcome.UNKNOWN, this::attempt))
                .whenComplete((restoredId, cause) -> {
                    CloseHelper.quietClose(source);
                    FlotillaException failure = cause == null ? fatal : withOutcome(Futures.toFlotillaException(cause));
                    if (failure != null) {
                        result.completeExceptionally(failure);
                    } else {
                        result.complete(restoredId);
                    }
                });
        return result;
    }

    private boolean open() throws IOException {
        StoredFile opened = FileSnapshotStorage.openFile(file);
        source = opened;
        fingerprint = fingerprint(opened, name, expectedId);
        groupId = RestoredIds.of(groupId, name, expectedId, fingerprint);
        return true;
    }

    /** Nothing can be recorded before a host was asked to import the file. */
    private FlotillaException withOutcome(FlotillaException failure) {
        Outcome outcome = importers.isEmpty() ? Outcome.NOT_APPLIED : Outcome.UNKNOWN;
        String message = String.valueOf(failure.getMessage());
        if (failure.outcome() == outcome) {
            return failure;
        }
        return failure instanceof FlotillaException.DeadlineExceeded
                ? new FlotillaException.DeadlineExceeded(outcome, message)
                : new FlotillaException.Unavailable(outcome, message, failure);
    }

    /** Completes with 0 after a fatal failure. */
    private CompletableFuture<Long> attempt() {
        NameServices.Start start = importing;
        CompletableFuture<Long> step = start == null
                ? calls.call(NameServices.RESTORE, request(), deadline).thenCompose(this::onProgress)
                : pollImport(start);
        return step.exceptionally(cause -> {
            if (fatal == null) {
                throw Futures.toFlotillaException(cause);
            }
            return 0L;
        });
    }

    private Restore request() {
        return new Restore(new NamedGroups.Entry(name, groupId), expectedId, fingerprint);
    }

    private CompletableFuture<Long> onProgress(Progress progress) {
        if (progress.stage() == NameServices.Stage.UPLOAD) {
            CompletableFuture<Boolean> uploaded = new CompletableFuture<>();
            upload(progress.start().host(), 0, uploaded);
            return uploaded.thenCompose(done -> pollImport(progress.start()));
        } else if (progress.groupId() != groupId) { // an earlier call restores the same file, or has done so
            groupId = progress.groupId();
            importers.add("");
        } else if (importers.isEmpty()) {
            groupId = RestoredIds.of(calls.newId(), name, expectedId, fingerprint);
            throw Deadline.notYet("another group has had the new id");
        }
        return switch (progress.stage()) {
            case DONE -> CompletableFuture.completedFuture(groupId);
            case UPLOAD, RUNNING ->
                throw Deadline.notYet("the new group " + groupId + " does not have all its copies yet, or the old one"
                        + " has no quorum; the restore goes on, and status names an obstacle");
            case ABORTED, DESTROYED ->
                throw giveUp(new FlotillaException.Unavailable(
                        progress.stage() == NameServices.Stage.ABORTED && importers.size() == 1
                                ? Outcome.NOT_APPLIED
                                : Outcome.UNKNOWN,
                        "the new group of " + CallerNames.quoted(name) + " has ended: its import has failed or stalled,"
                                + " or it was destroyed; restore the name if it is free, or else replace its group",
                        null));
        };
    }

    private void upload(String host, long offset, CompletableFuture<Boolean> uploaded) {
        StoredFile opened = Objects.requireNonNull(source);
        if (offset >= opened.length()) {
            uploaded.complete(true);
            return;
        }
        NameServices.Transfer transfer = new NameServices.Transfer(host, groupId);
        var unused = files.run(() -> read(opened, offset), this::unreadable)
                .thenCompose(bytes -> calls.call(
                        NameServices.UPLOAD,
                        new NameServices.Chunk(transfer, opened.length(), offset, bytes),
                        deadline))
                .whenComplete((stored, cause) -> {
                    if (cause != null) {
                        uploaded.completeExceptionally(cause);
                    } else {
                        upload(host, stored, uploaded);
                    }
                });
    }

    private byte[] read(StoredFile opened, long offset) throws IOException {
        byte[] bytes = new byte[(int) Math.min(NameServices.CHUNK_BYTES, opened.length() - offset)];
        for (int done = 0; done < bytes.length; ) {
            int count = opened.read(offset + done, bytes, done, bytes.length - done);
            if (count <= 0 || result.isDone()) {
                throw new EOFException("it has ended at byte " + (offset + done));
            }
            done += count;
        }
        return bytes;
    }

    private CompletableFuture<Long> pollImport(NameServices.Start start) {
        importing = null;
        importers.add(start.host());
        return calls.call(NameServices.IMPORT, new NameServices.Import(request(), start), deadline)
                .thenApply(imported -> {
                    if (!imported.failure().isEmpty()) {
                        FlotillaException failure = new FlotillaException.BadSnapshot(
                                file + " is not imported by host " + start.host() + ": " + imported.failure(), null);
                        throw giveUp(importers.size() == 1 ? failure : withOutcome(failure));
                    }
                    importing = imported.ended() ? null : start;
                    throw Deadline.notYet("host " + start.host() + " is importing the file");
                });
    }

    private FlotillaException unreadable(IOException cause) {
        return giveUp(withOutcome(
                new FlotillaException.BadSnapshot(file + " cannot be restored: " + cause.getMessage(), cause)));
    }

    private FlotillaException giveUp(FlotillaException failure) {
        fatal = failure;
        return failure;
    }
}
