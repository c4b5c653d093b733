package io.flotilla.replica;

import io.flotilla.codec.HostRequest;
import io.flotilla.codec.HostRequest.SnapshotHeld;
import io.flotilla.codec.HostRequest.SnapshotWanted;
import io.flotilla.codec.StoredRecord.SnapshotRecord;
import io.flotilla.model.Message.SnapshotOffer;
import io.flotilla.model.ReplicaKey;
import io.flotilla.raft.RaftNode;
import io.flotilla.raft.RoleKind;
import io.flotilla.rsm.WitnessMachine;
import io.flotilla.snapshot.SnapshotHeader;
import io.flotilla.snapshot.SnapshotWriter;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Offers snapshots to members that need entries that the leader has compacted. The leader offers its own snapshot. If
 * its host is at the limit of concurrent transfers, it offers another member's snapshot. Owned by the step worker.
 *
 * <pre>
 * 1 The leader sends SnapshotWanted to a member that is up to date.
 * 2 That member answers with SnapshotHeld.
 * 3 The leader passes SnapshotHeld to the lagging member, which fetches the snapshot from there.
 * </pre>
 */
public final class SnapshotOffers {
    /** How long the leader uses another member's {@code SnapshotHeld} before it asks that member again. */
    private static final long FRESH_NS = 10_000_000_000L;
    /** After this many requests without a response, the next member is asked. */
    private static final int MAX_UNANSWERED = 3;

    private final Replica replica;
    private final ReplicaKey key;
    private final RaftNode raft;
    private final Snapshots snapshots;
    private final ReplicaServices services;

    private @Nullable SnapshotHeld held;
    private long heldNs;
    private int unanswered;
    private int turn;

    SnapshotOffers(Replica replica, Snapshots snapshots, ReplicaServices services) {
        this.replica = replica;
        this.key = replica.key();
        this.raft = replica.raft();
        this.snapshots = snapshots;
        this.services = services;
    }

    /**
     * Offers the snapshot that the member has begun to fetch, or else the newest snapshot. The log must continue from
     * the offered snapshot. If it does not, a new snapshot is taken, and offered the next time that the protocol asks.
     */
    void offer(long member, long nowNs) {
        String host = replica.hostOf(member);
        if (host.isEmpty() || services.isInstallingSnapshot(replica, host)) {
            return;
        }
        if (raft.membership().isWitness(member)) {
            sendWithoutState(host);
            return;
        }
        if (!services.mayOfferSnapshot(replica, host)) {
            offerPeerSnapshot(member, host, nowNs);
            return;
        }
        SnapshotRecord begun = services.snapshotInTransfer(replica, host);
        held = begun == null ? held : null;
        if (held != null && isFollowedByLog(held.index())) {
            // Until the member fetches from this host, it may be fetching the snapshot that it was offered before.
            snapshots.retained().pins(nowNs).onProgress(host, held.index(), nowNs);
        }
        SnapshotRecord offered = begun != null && isFollowedByLog(begun.index()) ? begun : usableSnapshot();
        if (offered == null) {
            snapshots.requestForMember(host, nowNs);
            return;
        }
        snapshots.onOffered();
        snapshots.retained().pins(nowNs).onOffered(host, offered.index(), nowNs);
        // Clear any earlier snapshot failure, because it no longer blocks this member.
        replica.handle().publishSnapshotFailure(null);
        services.send(
                host,
                new SnapshotOffer(
                        key.groupId(),
                        replica.groupUid(),
                        key.replicaId(),
                        member,
                        raft.term(),
                        offered.index(),
                        offered.term(),
                        offered.length(),
                        offered.checksum()));
    }

    /** Sends a witness a snapshot without state: only the commit index and its membership, which fit in one message. */
    private void sendWithoutState(String host) {
        long index = raft.commitIndex();
        long term = raft.termAt(index);
        SnapshotHeader header = new SnapshotHeader(
                key.groupId(),
                replica.groupUid(),
                index,
                term,
                0,
                WitnessMachine.FACTORY.kind().code(),
                raft.committedMembership());
        ByteArrayOutputStream file = new ByteArrayOutputStream();
        try {
            SnapshotWriter writer = new SnapshotWriter(file, header);
            writer.finish();
            services.send(
                    host,
                    new HostRequest.WitnessSnapshot(
                            0,
                            key.groupId(),
                            replica.groupUid(),
                            0,
                            index,
                            term,
                            writer.checksum(),
                            file.toByteArray()));
        } catch (IOException e) {
            throw new IllegalStateException("cannot write a snapshot to memory", e);
        }
    }

    /** The newest local snapshot; null if the log does not continue from it, or the file is damaged or deleted. */
    private @Nullable SnapshotRecord usableSnapshot() {
        SnapshotRecord newest = replica.handle().snapshot();
        return newest == null || !isFollowedByLog(newest.index()) || !snapshots.isReadable(newest) ? null : newest;
    }

    private boolean isFollowedByLog(long index) {
        return index >= raft.firstIndex() - 1;
    }

    // ---- snapshots of other members ---------------------------------------------------------------------------------

    private void offerPeerSnapshot(long member, String host, long nowNs) {
        SnapshotHeld known = held;
        boolean fits = known != null && known.source() != member && isFollowedByLog(known.index());
        if (known != null && fits) {
            // Keep the log entries that follow the peer's snapshot.
            snapshots.retained().pins(nowNs).onProgress(host, known.index(), nowNs);
            services.send(host, known);
        } else {
            // The log must still follow the peer's snapshot when that is saved.
            snapshots.retained().pins(nowNs).onProgress(host, raft.firstIndex() - 1, nowNs);
        }
        if (!fits || nowNs - heldNs > FRESH_NS) {
            queryPeer(member);
        }
    }

    private void queryPeer(long member) {
        List<Long> others = new ArrayList<>();
        raft.matched().forEach((id, index) -> {
            if (id != member && !raft.membership().isWitness(id) && id != key.replicaId() && isFollowedByLog(index)) {
                others.add(id);
            }
        });
        if (others.isEmpty()) {
            return;
        }
        if (++unanswered > MAX_UNANSWERED) {
            unanswered = 0;
            turn++;
        }
        services.send(
                replica.hostOf(others.get(turn % others.size())),
                new SnapshotWanted(0, key.groupId(), replica.groupUid(), 0, raft.firstIndex() - 1));
    }

    /** Called when the leader asks which snapshot this member has. */
    public void onWanted(SnapshotWanted wanted, String fromHost) {
        if (raft.leaderId() == 0 || replica.handle().isWitness() || !fromHost.equals(replica.hostOf(raft.leaderId()))) {
            return;
        }
        // Only the leader's log has to continue from the snapshot.
        SnapshotRecord newest = replica.handle().snapshot();
        if (newest == null || !snapshots.isReadable(newest) || newest.index() < wanted.index()) {
            snapshots.requestForMember();
            return;
        }
        snapshots.onOffered();
        services.send(
                fromHost,
                new SnapshotHeld(
                        0,
                        key.groupId(),
                        replica.groupUid(),
                        0,
                        key.replicaId(),
                        replica.hostOf(key.replicaId()),
                        newest.index(),
                        newest.term(),
                        newest.length(),
                        newest.checksum()));
    }

    /**
     * Called when a member reports its snapshot to the leader, or the leader passes that report to a lagging member.
     */
    public void onHeld(SnapshotHeld report, String fromHost, long nowNs) {
        if (raft.role() == RoleKind.LEADER) {
            if (fromHost.equals(report.hostId()) && fromHost.equals(replica.hostOf(report.source()))) {
                held = report;
                heldNs = nowNs;
                unanswered = 0;
            }
        } else if (raft.leaderId() != 0
                && fromHost.equals(replica.hostOf(raft.leaderId()))
                && raft.lacks(report.index(), report.term())) {
            SnapshotOffer offer = new SnapshotOffer(
                    key.groupId(),
                    replica.groupUid(),
                    report.source(),
                    key.replicaId(),
                    raft.term(),
                    report.index(),
                    report.term(),
                    report.length(),
                    report.checksum());
            services.fetch(replica, offer, report.hostId());
        }
    }
}
