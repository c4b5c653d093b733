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
import io.flotilla.raft.RoleKind;
import io.flotilla.replica.Replica;
import io.flotilla.replica.SnapshotTransfer;
import io.flotilla.snapshot.OutgoingSnapshot;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Reads and sends the chunks that other hosts request of one step worker's replicas. Their {@link SnapshotTransfer}
 * admits each request. A chunk is read only when the link has credit for it, so waiting chunks take no memory, and
 * groups take turns. Owned by the step worker.
 */
public final class SnapshotSender {
    /** A read that takes this long gives its credit back, because all groups share the link. */
    private static final long SLOW_READ_NS = 1_000_000_000L;

    private record Key(long groupId, String toHost) {}

    /** An admitted request. */
    private record Chunk(
            SnapshotChunk request,
            Replica replica,
            SnapshotTransfer transfer,
            SnapshotRecord snapshot,
            OutgoingSnapshot file) {}

    private record Read(PeerSender.Reservation credit, long beganNs) {}

    /** The requests of one member that are not answered yet. */
    private static final class Requests {
        final Key key;
        final ChunkReads reads;
        /** The chunks whose read has not begun, in order. */
        final ArrayDeque<Chunk> queued = new ArrayDeque<>();
        /** The reads in progress that hold credit, in order. */
        final ArrayDeque<Read> reading = new ArrayDeque<>();
        /** The number of reads in progress that have given their credit back. No read begins until they end. */
        int slowReads;
        /** Whether the next chunk waits for the rate limit or for credit. */
        boolean scheduled;

        Requests(Key key, ChunkReads reads) {
            this.key = key;
            this.reads = reads;
        }
    }

    /** A chunk that is delayed by the rate limit. */
    private record Waiting(Requests requests, long untilNs) {}

    private final SnapshotResources transfers;
    private final Inbox inbox;
    private final Timers timers;
    private final ActiveReplicas groups;
    private final Outbound outbound;
    private final Map<Key, Requests> byMember = new LinkedHashMap<>();
    private final List<Waiting> waiting = new ArrayList<>(0);

    public SnapshotSender(
            SnapshotResources transfers, Inbox inbox, Timers timers, ActiveReplicas groups, Outbound outbound) {
        this.outbound = outbound;
        this.transfers = transfers;
        this.inbox = inbox;
        this.timers = timers;
        this.groups = groups;
    }

    /** Serves the request for a chunk. */
    public void serveChunk(SnapshotChunk request, String toHost, Replica replica) {
        SnapshotRecord snapshot = find(request, toHost, replica);
        if (snapshot == null || request.offset() < 0) {
            refuse(request, toHost, replica.key() + " is not currently offering this snapshot");
            return;
        }
        Requests requests = byMember.computeIfAbsent(
                new Key(replica.groupId(), toHost), key -> new Requests(key, new ChunkReads(transfers)));
        if (request.offset() >= snapshot.length()) {
            recheck(requests, request, replica, snapshot);
            return;
        }
        // A receiver that goes back has given up its earlier requests.
        requests.queued.removeIf(earlier -> earlier.request.offset() >= request.offset());
        if (requests.queued.size() >= 2 * ChunkWindow.MAX_CHUNKS) {
            refuse(request, toHost, "too many chunks are requested at once");
            return;
        }
        SnapshotTransfer transfer = replica.snapshots().transfers().tryAdmit(toHost, snapshot, request.offset());
        OutgoingSnapshot file = transfer == null ? null : transfer.file();
        if (transfer == null || file == null) {
            FlotillaException busy = new FlotillaException.Busy(
                    "the host has reached its limit of concurrent snapshot transfers; try again");
            outbound.send(toHost, ForwardedFailure.toResponse(request.requestId(), busy));
            return;
        }
        requests.queued.add(new Chunk(request, replica, transfer, snapshot, file));
        scheduleNext(requests);
    }

    /**
     * The requested snapshot; null if it is not offered. A transfer can finish after a newer snapshot has replaced its
     * file.
     */
    private static @Nullable SnapshotRecord find(SnapshotChunk request, String toHost, Replica replica) {
        if (replica.failure() != null
                || request.source() != replica.key().replicaId()
                || !replica.raft().membership().hasHost(toHost)
                || (replica.raft().role() == RoleKind.LEADER
                        && request.index() < replica.raft().firstIndex() - 1
                        && !replica.snapshots().isRequestedBy(toHost))) {
            return null;
        }
        SnapshotRecord begun = replica.snapshots().snapshotInTransfer(toHost);
        if (matches(begun, request)) {
            return begun;
        }
        SnapshotRecord newest = replica.snapshots().readableSnapshot();
        return matches(newest, request) ? newest : null;
    }

    private static boolean matches(@Nullable SnapshotRecord snapshot, SnapshotChunk request) {
        return snapshot != null && snapshot.index() == request.index() && snapshot.checksum() == request.checksum();
    }

    private void scheduleNext(Requests requests) {
        if (requests.scheduled || requests.queued.isEmpty() || requests.slowReads > 0) {
            return;
        }
        requests.scheduled = true;
        long waitNs = transfers.rate().waitNs(length(requests.queued.element()), timers.nowNs());
        if (waitNs == 0) {
            awaitCredit(requests);
        } else {
            waiting.add(new Waiting(requests, timers.nowNs() + waitNs));
        }
    }

    private void awaitCredit(Requests requests) {
        outbound.sender(requests.key.toHost)
                .awaitToRespond(
                        Priority.BULK,
                        requests.key.groupId,
                        transfers.rate().chunkBytes(),
                        Waiter.of(() -> !requests.queued.isEmpty(), () -> readNext(requests), () -> {
                            requests.scheduled = false;
                            scheduleNext(requests);
                        }));
    }

    private void readNext(Requests requests) {
        Chunk chunk = requests.queued.remove();
        String toHost = requests.key.toHost;
        requests.scheduled = false;
        if (chunk.request.offset() + length(chunk) == chunk.snapshot.length()) {
            chunk.transfer.onSent(chunk.snapshot);
        }
        if (requests.reads.submit(
                () -> inbox.post(new WorkerEvent.ChunkRead(requests.key.groupId, toHost, read(chunk))))) {
            requests.reading.add(new Read(outbound.sender(toHost).reserve(length(chunk)), timers.nowNs()));
        } else {
            refuse(chunk.request, toHost, "too many chunks wait for the disk; try again");
        }
        scheduleNext(requests);
    }

    /** Sends a chunk that has been read. */
    public void onRead(WorkerEvent.ChunkRead read) {
        Requests requests = Objects.requireNonNull(byMember.get(new Key(read.groupId(), read.toHost())));
        if (requests.slowReads > 0) {
            requests.slowReads--;
        } else {
            PeerSender.Reservation credit = requests.reading.remove().credit;
            credit.release(credit.bytes());
        }
        outbound.send(read.toHost(), read.response());
        scheduleNext(requests);
    }

    private int length(Chunk chunk) {
        return (int) Math.min(transfers.rate().chunkBytes(), chunk.snapshot.length() - chunk.request.offset());
    }

    /** Runs on a file I/O thread. */
    private HostResponse read(Chunk chunk) {
        try {
            return new HostResponse.SnapshotChunkOk(
                    chunk.request.requestId(), chunk.file.read(chunk.request.offset(), length(chunk)));
        } catch (Throwable e) { // a user-supplied storage may throw anything
            if (!chunk.file.isClosed()) {
                onReadFailed(chunk.replica, chunk.snapshot, e);
            }
            return refusal(chunk.request, chunk.replica.key() + " cannot read its snapshot: " + e);
        }
    }

    /**
     * Called when the receiver found the snapshot damaged, although frames have checksums. Verifies the local file,
     * which a restart may need.
     */
    private void recheck(Requests requests, SnapshotChunk request, Replica replica, SnapshotRecord snapshot) {
        String toHost = requests.key.toHost;
        if (!requests.reads.isIdle() || !requests.reads.submit(() -> verify(request, toHost, replica, snapshot))) {
            refuse(request, toHost, "the sender is still reading its snapshot file");
        }
    }

    /** Runs on a file I/O thread. */
    private void verify(SnapshotChunk request, String toHost, Replica replica, SnapshotRecord snapshot) {
        OutgoingSnapshot file = transfers.open(snapshot.name());
        try {
            file.verify(snapshot.checksum());
        } catch (Throwable e) { // a user-supplied storage may throw anything
            onReadFailed(replica, snapshot, e);
        } finally {
            file.close();
        }
        refuse(request, toHost, "the sender has rechecked its snapshot file");
    }

    /** An error, such as a shortage of memory, says nothing about the file. */
    private void onReadFailed(Replica replica, SnapshotRecord snapshot, Throwable cause) {
        if (cause instanceof IOException || cause instanceof RuntimeException) {
            inbox.post(new WorkerEvent.Damaged(replica, snapshot, cause));
        }
    }

    private void refuse(SnapshotChunk request, String toHost, String text) {
        inbox.post(new WorkerEvent.Response(toHost, request, refusal(request, text), 0));
    }

    private static HostResponse refusal(SnapshotChunk request, String text) {
        return ForwardedFailure.toResponse(
                request.requestId(), new FlotillaException.Unavailable(Outcome.NOT_APPLIED, text, null));
    }

    /** Ends all transfers of a damaged snapshot. */
    public void onDamaged(WorkerEvent.Damaged damaged) {
        damaged.replica().snapshots().onDamaged(damaged.snapshot(), damaged.cause());
        groups.touchIfPresent(damaged.replica());
    }

    /** Whether chunks are delayed by the rate limit. */
    public boolean hasDelayedChunks() {
        return !waiting.isEmpty();
    }

    /** Sends the delayed chunks that are due. */
    public void sendDue() {
        for (Waiting next : List.copyOf(waiting)) {
            if (next.untilNs - timers.nowNs() <= 0) {
                waiting.remove(next);
                awaitCredit(next.requests);
            }
        }
    }

    /** Drops the requests of transfers that have ended, and takes the credit from slow reads. */
    public void runHousekeeping() {
        for (Requests requests : byMember.values()) {
            requests.queued.removeIf(chunk -> chunk.file.isClosed());
            if (!requests.reading.isEmpty() && timers.nowNs() - requests.reading.element().beganNs > SLOW_READ_NS) {
                requests.slowReads += requests.reading.size();
                requests.reading.forEach(read -> read.credit.release(0));
                requests.reading.clear();
            }
        }
        byMember.values()
                .removeIf(requests -> requests.queued.isEmpty()
                        && requests.reading.isEmpty()
                        && requests.slowReads == 0
                        && requests.reads.isIdle());
    }
}
