package io.flotilla.replica;

import io.flotilla.Problem;
import io.flotilla.codec.HostRequest.SnapshotNotice;
import io.flotilla.codec.StoredRecord.SnapshotRecord;
import io.flotilla.raft.RaftNode;
import io.flotilla.raft.RoleKind;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The {@link SnapshotTransfer transfers} of one replica: on a leader to every member that needs a snapshot, and on a
 * follower to those that it supplies. A follower reports its progress to the leader, whose log the member will need.
 * Owned by the step worker.
 */
public final class OutgoingTransfers {
    /** A file waits for at least this many times the duration of its save, so that little of the saving is wasted. */
    private static final int PATIENCE_PER_SAVE = 10;

    private final Replica replica;
    private final RaftNode raft;
    private final SnapshotServices services;
    private final TreeMap<String, SnapshotTransfer> byHost = new TreeMap<>();

    /** When the newest snapshot was last offered to a member, or asked for by the leader. */
    private long wantedNs;

    /** The bytes that the running save had written at the last check. */
    private long savedBytes;

    /** The commit index at the last check. A member that has reached it has caught up. */
    private long checkedCommit;

    /** When the current series of refused chunks began, and when the last was refused. */
    private long busySinceNs;

    private long refusedNs;

    /** The peer against whose quota the newest snapshot counts; null for none. */
    private @Nullable String quotaPeer;

    private long fileBytes;
    private long savedNs;
    /** For how long that snapshot may wait without being fetched while other groups wait for the quota. */
    private long patienceNs;

    OutgoingTransfers(Replica replica, SnapshotServices services) {
        this.replica = replica;
        this.raft = replica.raft();
        this.services = services;
        this.wantedNs = services.nowNs() - SnapshotTransfer.STALL_NS;
        this.refusedNs = wantedNs;
        this.checkedCommit = raft.commitIndex();
    }

    /** Returns the transfer to a host, which is new if there was none. */
    SnapshotTransfer to(String host) {
        return byHost.computeIfAbsent(host, unused -> new SnapshotTransfer(host, services));
    }

    public @Nullable SnapshotTransfer find(String host) {
        return byHost.get(host);
    }

    Collection<SnapshotTransfer> all() {
        return byHost.values();
    }

    /** Admits a member's request for a chunk. Returns its transfer; null if the host's slots are taken. */
    public @Nullable SnapshotTransfer tryAdmit(String host, SnapshotRecord snapshot, long offset) {
        SnapshotTransfer transfer = to(host);
        boolean begins = !snapshot.equals(transfer.snapshot());
        onWanted();
        if (!transfer.tryAdmit(snapshot, offset)) {
            onRefused();
            return null;
        }
        transfer.expire(raft.firstIndex() - 1);
        if (begins) {
            reportProgress(transfer);
        }
        return transfer;
    }

    /** A follower whose slots stay taken lets the leader choose another supplier. */
    private void onRefused() {
        long nowNs = services.nowNs();
        busySinceNs = nowNs - refusedNs < SnapshotSupplier.PATIENCE_NS ? busySinceNs : nowNs;
        refusedNs = nowNs;
        if (nowNs - busySinceNs >= SnapshotTransfer.STALL_NS && all().stream().allMatch(SnapshotTransfer::isStalled)) {
            busySinceNs = nowNs;
            replica.offers()
                    .notifyLeader(SnapshotNotice.Kind.FAILED, replica.key().replicaId(), 0);
        }
    }

    void onWanted() {
        wantedNs = services.nowNs();
    }

    private boolean isWanted() {
        return services.nowNs() - wantedNs < SnapshotTransfer.STALL_NS;
    }

    /** Whether a member fetches the newest snapshot, or waits for its turn to do so. */
    boolean needsFile() {
        return all().stream().anyMatch(transfer -> transfer.file() != null)
                || (isWanted() && (!leads() || all().stream().anyMatch(transfer -> !transfer.isCatchingUp())));
    }

    boolean isAnyNeeded() {
        return all().stream().anyMatch(SnapshotTransfer::isNeeded);
    }

    /** Called when a local save for the waiting members has begun, advanced or ended. */
    void onSaveProgress(long index) {
        onWanted();
        if (leads()) {
            onSaveProgress(SnapshotSupplier.LEADER, index);
        } else {
            replica.offers().notifyLeader(SnapshotNotice.Kind.PROGRESS, 0, index);
        }
    }

    /** Counts a file that was saved only for a transfer against the quota of the peer that asked for it. */
    void holdFile(String peer, long bytes, long saveNs) {
        releaseFile();
        quotaPeer = peer;
        fileBytes = bytes;
        savedNs = services.nowNs();
        patienceNs = Math.max(SnapshotTransfer.STALL_NS, PATIENCE_PER_SAVE * saveNs);
        services.transferFiles().hold(replica.groupId(), peer, bytes);
    }

    private void releaseFile() {
        if (quotaPeer != null) {
            services.transferFiles().release(replica.groupId(), quotaPeer);
            quotaPeer = null;
        }
    }

    /**
     * Frees the quota while the file counts as delivered. A file that nobody fetches makes way for other groups, and is
     * deleted unless a quorum needs it.
     */
    private void updateQuota() {
        if (quotaPeer == null) {
            return;
        }
        long nowNs = services.nowNs();
        if (!needsFile()) {
            releaseFile();
        } else if (isDelivered(nowNs)) {
            services.transferFiles().release(replica.groupId(), quotaPeer);
        } else if (nowNs - savedNs >= patienceNs
                && all().stream().noneMatch(transfer -> transfer.hasProgressedWithin(patienceNs))
                && services.transferFiles().othersWait(replica.groupId(), quotaPeer, nowNs)) {
            releaseFile();
            wantedNs = isAnyNeeded() ? wantedNs : nowNs - SnapshotTransfer.STALL_NS;
        } else {
            services.transferFiles().hold(replica.groupId(), quotaPeer, fileBytes);
        }
    }

    /** Whether the file was just sent, or nobody asks for it any more. The member may still fail to store it. */
    private boolean isDelivered(long nowNs) {
        return nowNs - wantedNs < SnapshotSupplier.PATIENCE_NS
                ? all().stream()
                        .anyMatch(transfer ->
                                transfer.isSent() && transfer.hasProgressedWithin(SnapshotSupplier.REPEAT_NS))
                : all().stream().allMatch(transfer -> transfer.file() == null || transfer.isSent());
    }

    /** Ends the transfer to a host, if there is one. */
    void end(String host) {
        SnapshotTransfer transfer = byHost.remove(host);
        if (transfer != null) {
            transfer.release();
        }
    }

    /** Frees all that the transfers hold. */
    void end() {
        all().forEach(SnapshotTransfer::release);
        releaseFile();
    }

    /** Called on the leader when a supplier's save has advanced. */
    void onSaveProgress(long supplierId, long index) {
        for (SnapshotTransfer transfer : all()) {
            SnapshotSupplier supplier = transfer.supplier();
            if (supplier.replicaId() == supplierId
                    && supplier.held() == null
                    && !transfer.isCatchingUp()
                    && index >= raft.firstIndex() - 1) {
                supplier.onAvailable(supplierId, services.nowNs());
                transfer.onSaveProgress(index);
            }
        }
    }

    /**
     * Advances and ends the transfers. Returns whether anything is left to watch.
     *
     * @param save the running save, if it is for a member
     * @param lastSaveNs how long the last save took. One that has not yet run twice as long counts as advancing, or a
     *     state machine that is always silent for a long time would never keep its pin
     */
    boolean update(@Nullable SnapshotTask save, long lastSaveNs) {
        long written = save == null ? 0 : save.meter().bytes();
        if (save != null && (written != savedBytes || services.nowNs() - save.beganNs < 2 * lastSaveNs)) {
            onSaveProgress(save.header().index());
        }
        savedBytes = written;
        Map<Long, Long> matched = raft.matched();
        for (SnapshotTransfer transfer : List.copyOf(all())) {
            long member = replica.memberOn(transfer.host());
            if (!raft.membership().contains(member) || !advance(transfer, matched.get(member))) {
                transfer.release();
                byHost.remove(transfer.host());
            }
        }
        checkedCommit = raft.commitIndex();
        updateQuota();
        return !byHost.isEmpty() || save != null || needsFile();
    }

    /** Returns whether the transfer continues. {@code match} is null unless this replica leads. */
    private boolean advance(SnapshotTransfer transfer, @Nullable Long match) {
        long compacted = raft.firstIndex() - 1;
        if (match != null && match >= compacted && !transfer.isRequested()) {
            transfer.onCatchingUp(match, raft.commitIndex());
            return match < checkedCommit;
        }

        transfer.onMemberBehind();
        transfer.expire(compacted);
        if (match != null || transfer.isRequested()) {
            return true;
        }
        reportProgress(transfer);
        return transfer.isNeeded() || (transfer.file() != null && raft.matchedByAll() <= transfer.pinnedIndex());
    }

    private void reportProgress(SnapshotTransfer transfer) {
        SnapshotRecord snapshot = transfer.snapshot();
        if (!leads() && snapshot != null && transfer.hasProgressedWithin(2 * SnapshotSupplier.REPEAT_NS)) {
            replica.offers()
                    .notifyLeader(SnapshotNotice.Kind.PROGRESS, replica.memberOn(transfer.host()), snapshot.index());
        }
    }

    /**
     * The index after which the log is pinned; {@link SnapshotTransfer#NO_PIN} for none. Only a leader sends its log.
     */
    long pinnedIndex() {
        long lowest = SnapshotTransfer.NO_PIN;
        if (!leads()) {
            return lowest;
        }
        for (SnapshotTransfer transfer : all()) {
            lowest = Math.min(lowest, transfer.pinnedIndex());
        }
        return lowest;
    }

    /** The lowest index of a snapshot that is on offer; {@link SnapshotTransfer#NO_PIN} for none. */
    long offeredIndex() {
        long lowest = SnapshotTransfer.NO_PIN;
        for (SnapshotTransfer transfer : all()) {
            lowest = Math.min(lowest, transfer.offeredIndex());
        }
        return lowest;
    }

    /** Gives up the pins at the lowest index. */
    void unpinOldest(String reason) {
        long lowest = pinnedIndex();
        for (SnapshotTransfer transfer : all()) {
            if (lowest != SnapshotTransfer.NO_PIN && transfer.pinnedIndex() == lowest) {
                transfer.unpin(reason);
            }
        }
    }

    /** Ends the use of a file that is damaged. */
    void close(SnapshotRecord snapshot) {
        for (SnapshotTransfer transfer : all()) {
            if (snapshot.equals(transfer.snapshot())) {
                transfer.release();
                transfer.supplier().onFailed(SnapshotSupplier.LEADER);
            }
        }
    }

    void describeProblems(List<Problem> problems) {
        for (SnapshotTransfer transfer : all()) {
            Symptom found = transfer.problem();
            if (found != null) {
                problems.add(new Problem(
                        found.kind(),
                        replica.groupId(),
                        null,
                        transfer.host(),
                        replica.key() + " the member on host " + transfer.host() + " cannot catch up: "
                                + found.detail()));
            }
        }
    }

    private boolean leads() {
        return raft.role() == RoleKind.LEADER;
    }
}
