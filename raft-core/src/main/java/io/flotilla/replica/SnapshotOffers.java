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
 * What a leader offers to members that lack what its log has forgotten: its own snapshot, or while its host sends as many as it may, that of another member.
 *
 * <pre>
 *   leader ── SnapshotWanted ──▶ another member      (one that has the log's end)
 *   leader ◀── SnapshotHeld ──── another member
 *   leader ── SnapshotHeld ──▶ who lacks it, and fetches it from there
 * </pre>
 *
 * Owned by the step worker.
 */
public final class SnapshotOffers {
    /** What another member has said counts for so long; then it is asked again. */
    private static final long FRESH_NS = 10_000_000_000L;
    /** So many questions without an answer, and the next member is asked. */
    private static final int PATIENCE = 3;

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
     * Offers what the member's host has begun to fetch, or the newest snapshot, if the log goes on from it; otherwise one is made, and offered when the member is named
     * again.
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
            offerOfAnother(member, host, nowNs);
            return;
        }
        SnapshotRecord begun = services.begunSnapshot(replica, host);
        SnapshotRecord offered = begun != null && isFollowedByLog(begun.index()) ? begun : usable();
        if (offered == null) {
            snapshots.want();
            return;
        }
        replica.handle().publishSnapshotFailure(null); // an earlier failure does not hold up this member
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

    /** A witness needs only the commit index and the membership there, which fit in one message. */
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

    /** The newest one here; null if the log does not go on from it, or it is damaged. */
    private @Nullable SnapshotRecord usable() {
        SnapshotRecord newest = replica.handle().snapshot();
        return newest == null || !isFollowedByLog(newest.index()) || snapshots.isDamaged(newest) ? null : newest;
    }

    private boolean isFollowedByLog(long index) {
        return index >= raft.firstIndex() - 1;
    }

    // ---- of other members -------------------------------------------------------------------------------------------

    private void offerOfAnother(long member, String host, long nowNs) {
        SnapshotHeld known = held;
        boolean fits = known != null && known.source() != member && isFollowedByLog(known.index());
        if (known != null && fits) {
            snapshots.onServed(recordOf(known), nowNs); // the log behind it is kept here
            services.send(host, known);
        }
        if (!fits || nowNs - heldNs > FRESH_NS) {
            ask(member);
        }
    }

    private void ask(long member) {
        List<Long> others = new ArrayList<>();
        raft.matched().forEach((id, index) -> {
            if (id != member && !raft.membership().isWitness(id) && id != key.replicaId() && isFollowedByLog(index)) {
                others.add(id);
            }
        });
        if (others.isEmpty()) {
            return;
        }
        if (++unanswered > PATIENCE) {
            unanswered = 0;
            turn++;
        }
        services.send(
                replica.hostOf(others.get(turn % others.size())),
                new SnapshotWanted(0, key.groupId(), replica.groupUid(), 0, raft.firstIndex() - 1));
    }

    /** A leader asks which snapshot is here. */
    public void onWanted(SnapshotWanted wanted, String fromHost) {
        if (raft.leaderId() == 0 || replica.handle().isWitness() || !fromHost.equals(replica.hostOf(raft.leaderId()))) {
            return;
        }
        SnapshotRecord newest = usable();
        if (newest == null || newest.index() < wanted.index()) {
            snapshots.want();
            return;
        }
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

    /** Another member has a snapshot: it says so itself to a leader, and a leader to whom it is to help. */
    public void onHeld(SnapshotHeld said, String fromHost, long nowNs) {
        if (raft.role() == RoleKind.LEADER) {
            if (fromHost.equals(said.hostId()) && fromHost.equals(replica.hostOf(said.source()))) {
                held = said;
                heldNs = nowNs;
                unanswered = 0;
            }
        } else if (raft.leaderId() != 0
                && fromHost.equals(replica.hostOf(raft.leaderId()))
                && raft.lacks(said.index(), said.term())) {
            SnapshotOffer offer = new SnapshotOffer(
                    key.groupId(),
                    replica.groupUid(),
                    said.source(),
                    key.replicaId(),
                    raft.term(),
                    said.index(),
                    said.term(),
                    said.length(),
                    said.checksum());
            services.fetch(replica, offer, said.hostId());
        }
    }

    private static SnapshotRecord recordOf(SnapshotHeld known) {
        return new SnapshotRecord(
                known.groupId(),
                known.groupUid(),
                "",
                known.index(),
                known.term(),
                0,
                known.length(),
                known.checksum(),
                false);
    }
}
