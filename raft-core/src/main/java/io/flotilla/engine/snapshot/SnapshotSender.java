package io.flotilla.engine.snapshot;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.codec.HostRequest.SnapshotChunk;
import io.flotilla.codec.HostResponse;
import io.flotilla.codec.StoredRecord.SnapshotRecord;
import io.flotilla.engine.flow.PeerSender;
import io.flotilla.engine.flow.Priority;
import io.flotilla.engine.flow.Waiter;
import io.flotilla.engine.routing.ForwardedFailure;
import io.flotilla.engine.worker.ActiveReplicas;
import io.flotilla.engine.worker.ChunkWindow;
import io.flotilla.engine.worker.Inbox;
import io.flotilla.engine.worker.Outbound;
import io.flotilla.engine.worker.Timers;
import io.flotilla.engine.worker.WorkerEvent;
import io.flotilla.replica.Replica;
import io.flotilla.snapshot.OutgoingSnapshot;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the snapshots of one step worker's replicas to other hosts. A requested chunk is read only when the link
 * has credit for it, so waiting chunks take no memory, and groups take turns. A transfer
 * can finish even after a newer snapshot has replaced its file. Owned by the step worker.
 */
public final class SnapshotSender {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotSender.class);

    /** How long a paused transfer keeps its file open. */
    private static final long MAX_PAUSE_NS = 60_000_000_000L;

    /** After its last chunk, a receiver has this long to install the snapshot before it is offered another. */
    private static final long INSTALL_NS = 5_000_000_000L;

    private static final class Upload {
        final Replica replica;
        final String toHost;
        final SnapshotRecord record;
        final OutgoingSnapshot file;
        long usedNs;
        /** Whether the last chunk was sent. If so, {@link #usedNs} is the time of sending. */
        boolean ended;
        /** The requested chunks that have not been read yet, in order. */
        final ArrayDeque<SnapshotChunk> requested = new ArrayDeque<>();
        /** Whether the next chunk waits for the rate limit or for credit. */
        boolean scheduled;

        volatile boolean closed;

        Upload(Replica replica, String toHost, SnapshotRecord record, OutgoingSnapshot file) {
            this.replica = replica;
            this.toHost = toHost;
            this.record = record;
            this.file = file;
        }

        boolean isFor(Replica other, String host) {
            return replica == other && toHost.equals(host);
        }

        String slot() {
            return slotOf(replica, toHost);
        }
    }

    /** A chunk that is delayed by the rate limit. */
    private record Waiting(Upload upload, long untilNs) {}

    private final SnapshotTransfers transfers;
    private final Inbox inbox;
    private final Timers timers;
    private final ActiveReplicas groups;
    private final Outbound outbound;
    private final List<Upload> uploads = new ArrayList<>(0);
    private final List<Waiting> waiting = new ArrayList<>(0);

    public SnapshotSender(
            SnapshotTransfers transfers, Inbox inbox, Timers timers, ActiveReplicas groups, Outbound outbound) {
        this.outbound = outbound;
        this.transfers = transfers;
        this.inbox = inbox;
        this.timers = timers;
        this.groups = groups;
    }

    /** Whether that host has just received the last chunk, and is given time to install the snapshot. */
    public boolean isInstallingSnapshot(Replica replica, String toHost) {
        for (Upload upload : uploads) {
            if (upload.isFor(replica, toHost) && upload.ended && timers.nowNs() - upload.usedNs < INSTALL_NS) {
                return true;
            }
        }
        return false;
    }

    /**
     * Whether a transfer to that host may start or continue. If not, the transfer keeps its place in the queue as long
     * as this call is repeated.
     */
    public boolean mayOffer(Replica replica, String toHost) {
        return transfers.outgoing().take(slotOf(replica, toHost), timers.nowNs());
    }

    /** The snapshot that the host has begun to fetch; null for none. */
    public @Nullable SnapshotRecord snapshotInTransfer(Replica replica, String toHost) {
        for (Upload upload : uploads) {
            if (upload.isFor(replica, toHost)) {
                return upload.record;
            }
        }
        return null;
    }

    /** Serves the request for a chunk. */
    public void serveChunk(SnapshotChunk chunk, String toHost, Replica replica) {
        Upload upload = find(chunk, toHost, replica);
        if (upload == null || chunk.offset() < 0) {
            refuse(chunk, toHost, replica.key() + " is not currently offering this snapshot");
        } else if (chunk.offset() >= upload.record.length()) {
            transfers.submitFileIo(() -> verify(upload, chunk));
        } else if (!transfers.outgoing().takeAhead(upload.slot(), timers.nowNs())) {
            FlotillaException busy = new FlotillaException.Busy(
                    "the host has reached its limit of concurrent snapshot transfers; try again");
            outbound.send(toHost, ForwardedFailure.toResponse(chunk.requestId(), busy));
        } else if (upload.requested.size() >= 2 * ChunkWindow.MAX_CHUNKS) {
            refuse(chunk, toHost, "too many chunks are requested at once");
        } else {
            // A receiver that goes back has given up its earlier requests.
            upload.requested.removeIf(earlier -> earlier.offset() >= chunk.offset());
            upload.requested.add(chunk);
            upload.usedNs = timers.nowNs();
            scheduleNext(upload);
        }
    }

    private void scheduleNext(Upload upload) {
        if (upload.scheduled || upload.requested.isEmpty()) {
            return;
        }
        upload.scheduled = true;
        long waitNs = transfers.rate().waitNs(length(upload, upload.requested.element()), timers.nowNs());
        if (waitNs == 0) {
            awaitCredit(upload);
        } else {
            waiting.add(new Waiting(upload, timers.nowNs() + waitNs));
        }
    }

    private void awaitCredit(Upload upload) {
        outbound.sender(upload.toHost)
                .awaitToRespond(
                        Priority.BULK,
                        upload.replica.key().groupId(),
                        transfers.rate().chunkBytes(),
                        Waiter.of(() -> !upload.requested.isEmpty(), () -> readNext(upload)));
    }

    private void readNext(Upload upload) {
        SnapshotChunk chunk = upload.requested.remove();
        upload.scheduled = false;
        upload.usedNs = timers.nowNs();
        upload.replica.snapshots().onServed(upload.toHost, upload.record, timers.protocolNowNs());
        upload.ended = chunk.offset() + length(upload, chunk) == upload.record.length();
        if (upload.ended) {
            transfers.outgoing().release(upload.slot());
        }
        PeerSender.Reservation credit = outbound.sender(upload.toHost).reserve(length(upload, chunk));
        if (!transfers.submitFileIo(
                () -> inbox.post(new WorkerEvent.ChunkRead(upload.toHost, read(upload, chunk), credit)))) {
            credit.release(0);
            refuse(chunk, upload.toHost, "too many chunks wait for the disk; try again");
        }
        scheduleNext(upload);
    }

    /** Sends a chunk that has been read. */
    public void onRead(WorkerEvent.ChunkRead read) {
        read.credit().release(read.credit().bytes());
        outbound.send(read.toHost(), read.response());
    }

    private @Nullable Upload find(SnapshotChunk chunk, String toHost, Replica replica) {
        Upload known = null;
        for (Upload upload : uploads) {
            known = upload.isFor(replica, toHost) ? upload : known;
        }
        if (known != null && isWanted(known.record, chunk)) {
            return known;
        }
        SnapshotRecord newest = replica.handle().snapshot();
        if (newest == null
                || !newest.hasFile()
                || chunk.source() != replica.key().replicaId()
                || !isWanted(newest, chunk)
                || !isMember(replica, toHost)) {
            return null;
        }
        if (known != null) {
            closeUpload(known);
        }
        Upload begun = new Upload(replica, toHost, newest, new OutgoingSnapshot(transfers.storage(), newest.name()));
        begun.usedNs = timers.nowNs();
        uploads.add(begun);
        return begun;
    }

    private static boolean isMember(Replica replica, String host) {
        return replica.raft().membership().members().values().stream()
                .anyMatch(member -> member.hostId().equals(host));
    }

    private static boolean isWanted(SnapshotRecord record, SnapshotChunk chunk) {
        return record.index() == chunk.index() && record.checksum() == chunk.checksum();
    }

    private int length(Upload upload, SnapshotChunk chunk) {
        return (int) Math.min(transfers.rate().chunkBytes(), upload.record.length() - chunk.offset());
    }

    /** Runs on a file I/O thread. */
    private HostResponse read(Upload upload, SnapshotChunk chunk) {
        try {
            return new HostResponse.SnapshotChunkOk(
                    chunk.requestId(), upload.file.read(chunk.offset(), length(upload, chunk)));
        } catch (IOException | RuntimeException e) {
            if (!upload.closed) {
                onDamaged(upload, e);
            }
            return refusal(chunk, upload.replica.key() + " cannot read its snapshot: " + e);
        }
    }

    /**
     * Called when the receiver found the snapshot damaged, although frames have checksums. Verifies the local file,
     * which a restart may need.
     */
    private void verify(Upload upload, SnapshotChunk chunk) {
        try {
            upload.file.verify(upload.record.checksum());
        } catch (IOException | RuntimeException e) {
            onDamaged(upload, e);
        }
        refuse(chunk, upload.toHost, "the sender has rechecked its snapshot file");
    }

    private void onDamaged(Upload upload, Exception cause) {
        LOG.error("{} snapshot is unusable; taking a new one: {}", upload.replica.key(), cause.toString());
        inbox.post(new WorkerEvent.Damaged(upload.replica, upload.record));
    }

    private void refuse(SnapshotChunk chunk, String toHost, String text) {
        inbox.post(new WorkerEvent.Response(toHost, chunk, refusal(chunk, text), 0));
    }

    private static HostResponse refusal(SnapshotChunk chunk, String text) {
        return ForwardedFailure.toResponse(
                chunk.requestId(), new FlotillaException.Unavailable(Outcome.NOT_APPLIED, text, null));
    }

    /** Ends all transfers of a damaged snapshot. */
    public void onDamaged(Replica replica, SnapshotRecord record) {
        for (Upload upload : new ArrayList<>(uploads)) {
            if (upload.replica == replica && upload.record.equals(record)) {
                closeUpload(upload);
            }
        }
        replica.snapshots().onDamaged(record);
        groups.touchIfPresent(replica);
    }

    /** Whether chunks are delayed by the rate limit. */
    public boolean hasDelayedChunks() {
        return !waiting.isEmpty();
    }

    /** Sends the delayed chunks that are due. */
    public void sendDue() {
        waiting.removeIf(next -> {
            boolean due = next.untilNs - timers.nowNs() <= 0;
            if (due) {
                awaitCredit(next.upload);
            }
            return due;
        });
    }

    /** Closes the files of transfers that have timed out, or whose replica has stopped. */
    public void runHousekeeping() {
        for (Upload upload : new ArrayList<>(uploads)) {
            if (timers.nowNs() - upload.usedNs > MAX_PAUSE_NS || !groups.contains(upload.replica)) {
                closeUpload(upload);
            }
        }
    }

    private void closeUpload(Upload upload) {
        uploads.remove(upload);
        upload.closed = true;
        upload.requested.forEach(chunk -> refuse(chunk, upload.toHost, "the transfer has ended"));
        upload.requested.clear();
        transfers.outgoing().release(upload.slot());
        transfers.submitFileIo(upload.file::close);
    }

    /** Called when the worker has stopped. */
    public void close() {
        uploads.forEach(upload -> upload.file.close());
        uploads.clear();
        waiting.clear();
    }

    private static String slotOf(Replica replica, String toHost) {
        return replica.key().groupId() + " " + toHost;
    }
}
