package io.flotilla.host.placement;

import io.flotilla.ClientAccess.Role;
import io.flotilla.FlotillaException;
import io.flotilla.OpenSnapshot;
import io.flotilla.Outcome;
import io.flotilla.SnapshotInfo;
import io.flotilla.host.calls.Deadline;
import io.flotilla.host.names.NameServices;
import io.flotilla.host.names.NameServices.Exported;
import io.flotilla.request.Futures;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.agrona.CloseHelper;
import org.jspecify.annotations.Nullable;

/** Serves the exports of named groups, which their callers read in chunks. Thread safe. */
final class Downloads {
    private record Download(CompletableFuture<OpenSnapshot> snapshot) implements OpenTransfers.Transfer {
        @Override
        public boolean isBusy() {
            return !snapshot.isDone();
        }

        @Override
        public void close() {
            var unused = snapshot.thenAccept(CloseHelper::quietClose);
        }
    }

    private final PlacementContext host;
    private final OpenTransfers<Download> open;

    Downloads(PlacementContext host) {
        this.host = host;
        this.open = new OpenTransfers<>(host, "exports");
    }

    void register() {
        host.hostCalls()
                .registerForwarded(
                        NameServices.EXPORT, Role.ADMIN, call -> call.transfer().host(), this::export);
        host.hostCalls()
                .registerForwarded(
                        NameServices.READ, Role.ADMIN, call -> call.transfer().host(), this::read);
    }

    private CompletableFuture<Exported> export(NameServices.Export call) {
        long groupId = call.groupId();
        long key = call.transfer().key();
        if (call.transfer().host().isEmpty()) {
            Deadline deadline = new Deadline(host.requests(), host.requests().attemptTimeout());
            return host.calls()
                    .findLeader(groupId, deadline.step())
                    .thenCompose(leader -> host.hostCalls()
                            .call(
                                    leader.hostId(),
                                    NameServices.EXPORT,
                                    new NameServices.Export(new NameServices.Transfer(leader.hostId(), key), groupId),
                                    deadline.step()));
        }
        CompletableFuture<OpenSnapshot> snapshot = open.open(key, () -> start(groupId)).snapshot;
        String self = host.network().hostId();
        SnapshotInfo none = new SnapshotInfo(groupId, 0, 0, 0);
        if (!snapshot.isDone()) {
            return CompletableFuture.completedFuture(new Exported(self, none, ""));
        }
        return snapshot.handle((opened, cause) -> {
            if (cause != null) {
                open.end(key);
                FlotillaException failure = Futures.toFlotillaException(cause);
                // An election cures a missing quorum, but not a full disk or a state machine that throws.
                if (failure instanceof FlotillaException.SnapshotFailed
                        && !(failure.getCause() instanceof FlotillaException.NoLeader)) {
                    return new Exported(self, none, String.valueOf(failure.getMessage()));
                }
                throw unavailable(failure.getMessage());
            }
            return new Exported(self, opened.info(), "");
        });
    }

    /** The export blocks, for as long as a restore may. */
    private Download start(long groupId) {
        AtomicReference<OpenSnapshot> opened = new AtomicReference<>();
        var done = host.lifecycle()
                .restarts
                .runBlocking(meter -> opened.set(host.groups().openSnapshot(groupId)));
        return new Download(done.thenApply(any -> opened.get()));
    }

    private CompletableFuture<byte[]> read(NameServices.Read call) {
        Download download = open.use(call.transfer().key());
        if (call.offset() < 0) {
            open.end(call.transfer().key());
            return CompletableFuture.completedFuture(new byte[0]);
        } else if (download == null || download.isBusy()) {
            throw unavailable("it no longer has the export");
        }
        return open.onFileThread(() -> {
            try {
                return download.snapshot.join().read(call.offset(), NameServices.CHUNK_BYTES);
            } catch (IOException e) {
                throw unavailable(e.toString());
            }
        });
    }

    private FlotillaException unavailable(@Nullable String reason) {
        return new FlotillaException.Unavailable(
                Outcome.NOT_APPLIED, "host " + host.network().hostId() + " cannot export the group: " + reason, null);
    }
}
