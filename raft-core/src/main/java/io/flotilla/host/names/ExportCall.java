package io.flotilla.host.names;

import io.flotilla.FlotillaException;
import io.flotilla.NamedGroups;
import io.flotilla.Outcome;
import io.flotilla.SnapshotInfo;
import io.flotilla.host.calls.Deadline;
import io.flotilla.host.names.NameServices.Transfer;
import io.flotilla.request.CallerFuture;
import io.flotilla.request.Futures;
import io.flotilla.snapshot.DiskSpace;
import io.flotilla.snapshot.FileSnapshotStorage;
import io.flotilla.spi.SnapshotStorage.NewFile;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.agrona.CloseHelper;
import org.jspecify.annotations.Nullable;

/** Downloads one export. After a failure of the cluster, it begins again. Its steps run one at a time. */
final class ExportCall {
    private final NameCalls calls;
    private final FileThread files;
    private final String name;
    private final Path file;
    private final Deadline deadline;
    private final CallerFuture<SnapshotInfo> result = new CallerFuture<>();

    /** The last group that the name has led to. */
    private volatile long groupId;
    /** Null unless an export has begun. */
    private volatile @Nullable Transfer transfer;
    /** A failure that no repetition cures. */
    private volatile @Nullable FlotillaException fatal;
    /** Owned by the file thread. */
    private @Nullable NewFile target;

    ExportCall(NameCalls calls, FileThread files, String name, Path file, Deadline deadline) {
        this.calls = calls;
        this.files = files;
        this.name = name;
        this.file = file;
        this.deadline = deadline;
    }

    CompletableFuture<SnapshotInfo> start() {
        var unused = deadline.retry("exporting " + CallerNames.quoted(name), Outcome.NOT_APPLIED, this::attempt)
                .whenComplete((snapshot, cause) -> {
                    endTransfer();
                    var unusedClose = local(this::closeTarget).whenComplete((closed, any) -> {
                        FlotillaException failure = cause == null ? fatal : Futures.toFlotillaException(cause);
                        if (failure != null) {
                            result.completeExceptionally(failure);
                        } else {
                            result.complete(snapshot);
                        }
                    });
                });
        return result;
    }

    /** Completes with null after a fatal failure. */
    private CompletableFuture<@Nullable SnapshotInfo> attempt() {
        CompletableFuture<Long> group = transfer != null
                ? CompletableFuture.completedFuture(groupId)
                : calls.call(NameServices.LOOKUP, new NamedGroups.Entry(name, groupId), deadline);
        return group.thenCompose(this::poll).<@Nullable SnapshotInfo>handle((snapshot, cause) -> {
            if (cause == null && snapshot.index() == 0) {
                throw Deadline.notYet("its host is still taking the snapshot");
            } else if (cause == null || fatal != null) {
                return snapshot;
            }
            endTransfer();
            throw Futures.toFlotillaException(cause);
        });
    }

    private CompletableFuture<SnapshotInfo> poll(long found) {
        if (found == 0 || result.isDone()) {
            throw giveUp(NameRules.absent(name));
        }
        groupId = found;
        Transfer asked = Objects.requireNonNullElseGet(
                transfer, () -> new Transfer("", calls.random().getAsLong()));
        return calls.call(NameServices.EXPORT, new NameServices.Export(asked, found), deadline)
                .thenCompose(answer -> {
                    if (!answer.failure().isEmpty()) {
                        throw giveUp(new FlotillaException.SnapshotFailed(
                                "host " + answer.host() + " cannot export the group: " + answer.failure(), null));
                    }
                    Transfer open = new Transfer(answer.host(), asked.key());
                    transfer = open;
                    SnapshotInfo snapshot = answer.snapshot();
                    if (snapshot.index() == 0) {
                        return CompletableFuture.completedFuture(snapshot);
                    }
                    CompletableFuture<SnapshotInfo> copied = new CompletableFuture<>();
                    copyAfter(local(() -> openTarget(snapshot)), open, snapshot, copied);
                    return copied;
                });
    }

    /** @param written completes with the bytes that the file has */
    private void copyAfter(
            CompletableFuture<Long> written,
            Transfer open,
            SnapshotInfo snapshot,
            CompletableFuture<SnapshotInfo> copied) {
        var unused = written.whenComplete((offset, cause) -> {
            if (cause != null) {
                copied.completeExceptionally(cause);
            } else if (offset == snapshot.bytes()) {
                var unusedCommit = Futures.relay(local(() -> commit(snapshot)), copied);
            } else {
                copyAfter(
                        calls.call(NameServices.READ, new NameServices.Read(open, offset), deadline)
                                .thenCompose(chunk -> local(() -> append(offset, chunk))),
                        open,
                        snapshot,
                        copied);
            }
        });
    }

    private long openTarget(SnapshotInfo snapshot) throws IOException {
        closeTarget();
        target = FileSnapshotStorage.newFile(file); // first, because it frees the space of killed exports
        DiskSpace.requireAll(Collections.singletonMap(file, snapshot.bytes()));
        return 0;
    }

    private long append(long offset, byte[] chunk) throws IOException {
        if (chunk.length == 0 || result.isDone()) {
            throw new IOException("the export has ended at byte " + offset);
        }
        Objects.requireNonNull(target).write(chunk);
        return offset + chunk.length;
    }

    private SnapshotInfo commit(SnapshotInfo snapshot) throws IOException {
        Objects.requireNonNull(target).commit();
        return snapshot;
    }

    private boolean closeTarget() {
        CloseHelper.quietClose(target);
        target = null;
        return true;
    }

    /** If this call is lost, the host ends the export once it is idle. */
    private void endTransfer() {
        Transfer open = transfer;
        transfer = null;
        if (open != null) {
            Duration timeout = Duration.ofNanos(calls.requests().attemptTimeoutNs());
            var unused = calls.call(NameServices.READ, new NameServices.Read(open, -1), calls.deadline(timeout));
        }
    }

    private <T> CompletableFuture<T> local(FileThread.Operation<T> operation) {
        return files.run(
                operation,
                cause -> giveUp(new FlotillaException.SnapshotFailed(file + " cannot be written: " + cause, cause)));
    }

    private FlotillaException giveUp(FlotillaException failure) {
        fatal = failure;
        return failure;
    }
}
