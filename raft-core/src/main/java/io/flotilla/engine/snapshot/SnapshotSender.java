package io.flotilla.engine.snapshot;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.codec.HostRequest.SnapshotChunk;
import io.flotilla.codec.HostResponse;
import io.flotilla.codec.StoredRecord.SnapshotRecord;
import io.flotilla.engine.routing.ForwardedFailure;
import io.flotilla.engine.worker.ActiveReplicas;
import io.flotilla.engine.worker.Inbox;
import io.flotilla.engine.worker.Timers;
import io.flotilla.engine.worker.WorkerEvent;
import io.flotilla.replica.Replica;
import io.flotilla.snapshot.OutgoingSnapshot;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the snapshots of one step worker's replicas to other hosts. A receiver requests a chunk only after storing the
 * previous one, so a transfer holds one chunk in memory, heartbeats can overtake it, and groups take turns. A transfer
 * can finish even after a newer snapshot has replaced its file. Owned by the step worker.
 */
public final class SnapshotSender {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotSender.class);

    /** So long a transfer may rest, and go on with the same file. */
    private static final long REST_NS = 60_000_000_000L;

    /** Who has everything is given so long to take it over, and others are sent theirs. */
    private static final long INSTALL_NS = 5_000_000_000L;

    private static final class Upload {
        final Replica replica;
        final String toHost;
        final SnapshotRecord record;
        final OutgoingSnapshot file;
        long usedNs;
        /** The last part has left, at {@link #usedNs}. */
        boolean ended;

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

    /** A part that leaves later, so that the host keeps to its rate. */
    private record Waiting(Upload upload, SnapshotChunk part, long untilNs) {}

    private final SnapshotTransfers transfers;
    private final Inbox inbox;
    private final Timers timers;
    private final ActiveReplicas groups;
    private final List<Upload> uploads = new ArrayList<>(0);
    private final List<Waiting> waiting = new ArrayList<>(0);

    public SnapshotSender(SnapshotTransfers transfers, Inbox inbox, Timers timers, ActiveReplicas groups) {
        this.transfers = transfers;
        this.inbox = inbox;
        this.timers = timers;
        this.groups = groups;
    }

    /** True if that host has just got everything, and is given time to take it over. */
    public boolean isInstallingSnapshot(Replica replica, String toHost) {
        for (Upload upload : uploads) {
            if (upload.isFor(replica, toHost) && upload.ended && timers.nowNs() - upload.usedNs < INSTALL_NS) {
                return true;
            }
        }
        return false;
    }

    /** True if a snapshot may be offered to that host now, or go on; if not, it has a place in line while it is asked for again. */
    public boolean mayOffer(Replica replica, String toHost) {
        return transfers.sent().take(slotOf(replica, toHost), timers.nowNs());
    }

    /** What that host has begun to fetch; null for nothing. */
    public @Nullable SnapshotRecord begun(Replica replica, String toHost) {
        for (Upload upload : uploads) {
            if (upload.isFor(replica, toHost)) {
                return upload.record;
            }
        }
        return null;
    }

    /** Another host wants a part. */
    public void accept(SnapshotChunk part, String toHost, Replica replica) {
        Upload upload = find(part, toHost, replica);
        if (upload == null || part.offset() < 0) {
            refuse(part, toHost, replica.key() + " is not currently offering this snapshot");
        } else if (part.offset() >= upload.record.length()) {
            transfers.run(() -> examine(upload, part));
        } else if (!mayOffer(replica, toHost)) {
            refuse(part, toHost, "the host has reached its limit of concurrent snapshot transfers; try again");
        } else {
            upload.usedNs = timers.nowNs();
            replica.snapshots().onServed(upload.record, timers.nowNs());
            upload.ended = part.offset() + length(upload, part) == upload.record.length();
            if (upload.ended) {
                transfers.sent().give(upload.slot());
            }
            long waitNs = transfers.rate().waitNs(length(upload, part), timers.nowNs());
            if (waitNs == 0) {
                transfers.run(() -> send(upload, part));
            } else {
                waiting.add(new Waiting(upload, part, timers.nowNs() + waitNs));
            }
        }
    }

    private @Nullable Upload find(SnapshotChunk part, String toHost, Replica replica) {
        Upload known = null;
        for (Upload upload : uploads) {
            known = upload.isFor(replica, toHost) ? upload : known;
        }
        if (known != null && isWanted(known.record, part)) {
            return known;
        }
        SnapshotRecord newest = replica.handle().snapshot();
        if (newest == null
                || part.source() != replica.key().replicaId()
                || !isWanted(newest, part)
                || !isMember(replica, toHost)) {
            return null;
        }
        if (known != null) {
            end(known);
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

    private static boolean isWanted(SnapshotRecord record, SnapshotChunk part) {
        return record.index() == part.index() && record.checksum() == part.checksum();
    }

    private int length(Upload upload, SnapshotChunk part) {
        return (int) Math.min(transfers.rate().partBytes(), upload.record.length() - part.offset());
    }

    /** On a thread for files. */
    private void send(Upload upload, SnapshotChunk part) {
        try {
            byte[] bytes = upload.file.read(part.offset(), length(upload, part));
            inbox.post(
                    new WorkerEvent.Response(upload.toHost, new HostResponse.SnapshotChunkOk(part.requestId(), bytes)));
        } catch (IOException | RuntimeException e) {
            onDamaged(upload, e);
            refuse(part, upload.toHost, upload.replica.key() + " cannot read its snapshot: " + e);
        }
    }

    /** It came damaged, although frames are checked: the file here is looked at, which the next start may need as well. */
    private void examine(Upload upload, SnapshotChunk part) {
        try {
            upload.file.verify(upload.record.checksum());
        } catch (IOException | RuntimeException e) {
            onDamaged(upload, e);
        }
        refuse(part, upload.toHost, "the sender has rechecked its snapshot file");
    }

    private void onDamaged(Upload upload, Exception cause) {
        LOG.error("{} snapshot is unusable; taking a new one: {}", upload.replica.key(), cause.toString());
        inbox.post(new WorkerEvent.Damaged(upload.replica, upload.record));
    }

    private void refuse(SnapshotChunk part, String toHost, String words) {
        FlotillaException cause = new FlotillaException.Unavailable(Outcome.NOT_APPLIED, words, null);
        inbox.post(new WorkerEvent.Response(toHost, ForwardedFailure.toResponse(part.requestId(), cause)));
    }

    /** A file cannot be used: nobody goes on with it. */
    public void onDamaged(Replica replica, SnapshotRecord record) {
        for (Upload upload : new ArrayList<>(uploads)) {
            if (upload.replica == replica && upload.record.equals(record)) {
                end(upload);
            }
        }
        replica.snapshots().onDamaged(record);
        groups.touchIfHere(replica);
    }

    /** True if parts wait until they may leave. */
    public boolean anyWaiting() {
        return !waiting.isEmpty();
    }

    /** Sends what may leave now. */
    public void sendDue() {
        waiting.removeIf(next -> {
            boolean due = next.untilNs - timers.nowNs() <= 0;
            if (due) {
                transfers.run(() -> send(next.upload, next.part));
            }
            return due;
        });
    }

    /** Lets go of files that nobody fetches any more. */
    public void runHousekeeping() {
        for (Upload upload : new ArrayList<>(uploads)) {
            if (timers.nowNs() - upload.usedNs > REST_NS || !groups.isHere(upload.replica)) {
                end(upload);
            }
        }
    }

    private void end(Upload upload) {
        uploads.remove(upload);
        transfers.sent().give(upload.slot());
        transfers.run(upload.file::close);
    }

    /** No turn will come any more. */
    public void end() {
        uploads.forEach(upload -> upload.file.close());
        uploads.clear();
        waiting.clear();
    }

    private static String slotOf(Replica replica, String toHost) {
        return replica.key().groupId() + " " + toHost;
    }
}
