package io.flotilla.replica;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.Problem;
import io.flotilla.SnapshotInfo;
import io.flotilla.codec.StoredRecord.RetainedLogRecord;
import io.flotilla.codec.StoredRecord.SnapshotRecord;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.Limits;
import io.flotilla.model.MembershipEntry;
import io.flotilla.model.internal.LocalInput;
import io.flotilla.raft.RaftNode;
import io.flotilla.request.SnapshotRequest;
import io.flotilla.rsm.ReplicaMachine;
import io.flotilla.rsm.SkippedEntries;
import io.flotilla.rsm.UserExceptions;
import io.flotilla.snapshot.SnapshotHeader;
import io.flotilla.snapshot.SnapshotStorageException;
import io.flotilla.spi.LogSize;
import io.flotilla.statemachine.DamagedStateException;
import io.flotilla.statemachine.SnapshotAbortedException;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.statemachine.StorageFullException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Decides when one replica takes a snapshot, and tracks the snapshot and the callers waiting for it. Owned by the step
 * worker.
 *
 * <p>A snapshot that is due or requested reserves a snapshot thread, and pauses updates until the state is captured.
 * When its file is durable and recorded in the log store, the log can be compacted.
 */
public final class Snapshots implements RetainedLog.Owner {
    private static final Logger LOG = LoggerFactory.getLogger(Snapshots.class);

    private static final int MAX_CALLERS = 1024;

    /**
     * To spread snapshots over time, each replica's thresholds are 50 to 100 % of the setting. This is the number of
     * steps in that range.
     */
    private static final int SPREAD = 1 << 10;

    private static final int SPREAD_SHIFT = 40;

    private final Replica replica;
    private final RaftNode raft;
    private final ApplyFeed feed;
    private final ReplicaServices services;
    private final ReplicaHandle handle;
    private final boolean automatic;
    private final long dueEntries;
    private final long dueBytes;
    /** The applied index at the start. An on-disk state machine may have entries of unknown size up to there. */
    private final long startIndex;

    private final RetainedLog retained;

    /**
     * The requests that wait for the next snapshot. The snapshot in progress cannot serve them, because it may lack
     * entries that their callers have seen applied.
     */
    private final List<SnapshotRequest> callers = new ArrayList<>(0);

    private @Nullable SnapshotTask inProgress;
    /** Whether a snapshot thread is running the task. */
    private boolean saving;
    /** The bytes of log that the replica had applied, since its start, when the newest snapshot was taken. */
    private long savedBytes;
    /** How long the newest snapshot took to save; 0 if that is unknown. */
    private long saveNs;

    /**
     * Whether a lagging member needs a snapshot. The request lapses at {@link #wantedUntilNs} unless it is repeated.
     */
    private boolean wanted;

    private long wantedUntilNs;
    /** The host of that member, or of the leader that asks on its behalf. */
    private String wantedBy = "";

    /** Whether the replica installs another snapshot, which the running save must not replace. */
    private boolean superseded;

    /** Null unless a member needs a snapshot from this replica, or is catching up after one. */
    private @Nullable OutgoingTransfers transfers;

    /** Null unless a snapshot has failed, or the newest is damaged. */
    private @Nullable SnapshotFaults faults;

    Snapshots(Replica replica, RaftNode raft, ApplyFeed feed, ReplicaServices services, @Nullable LogSize applied) {
        this.replica = replica;
        this.raft = raft;
        this.feed = feed;
        this.services = services;
        this.handle = replica.handle();
        GroupConfig config = handle.config();
        this.automatic = handle.machine().kind() != StateMachineKind.ON_DISK;
        this.dueEntries = scaled(config.snapshotAfterEntries(), share());
        this.startIndex = feed.appliedIndex();
        this.retained = new RetainedLog(this, raft, services.peers(), services.snapshots());
        retained.onStarted(feed.appliedIndex(), applied);
        this.dueBytes = scaled(config.snapshotAfterBytes(), share());
        RetainedLogRecord stored = handle.retainedLog();
        if (config.retainLogBytes() != 0 && !handle.isWitness()) {
            retained.retain(config.retainLogBytes(), stored == null ? new long[0] : stored.segments());
        }
    }

    private int share() {
        long hash = (replica.key().groupId() * 31 + replica.key().replicaId()) * 0x9E3779B97F4A7C15L;
        return SPREAD + (int) (hash >>> SPREAD_SHIFT) % SPREAD;
    }

    /** Returns {@code all * share / (2 * SPREAD)}, and at least 1. */
    private static long scaled(long all, int share) {
        return all == Long.MAX_VALUE ? all : Math.max(1, (long) ((double) all / (2 * SPREAD) * share));
    }

    // ---- callers ----------------------------------------------------------------------------------------------------

    public void add(SnapshotRequest request) {
        if (callers.size() >= MAX_CALLERS) {
            services.fail(
                    request,
                    new FlotillaException.Busy(
                            replica.key() + " already has " + MAX_CALLERS + " pending snapshot calls"));
        } else {
            callers.add(request);
            replica.mark(Scheduled.SNAPSHOTS);
        }
    }

    boolean hasCallers() {
        return !callers.isEmpty() || (inProgress != null && !inProgress.callers.isEmpty());
    }

    /** {@code Long.MAX_VALUE} if no caller waits. */
    long nextDeadlineNs() {
        long next = PendingReads.earliestDeadlineNs(callers);
        return inProgress == null ? next : Math.min(next, PendingReads.earliestDeadlineNs(inProgress.callers));
    }

    void checkDeadlines(long nowNs) {
        failLate(callers, nowNs, Outcome.NOT_APPLIED);
        if (inProgress != null) {
            failLate(inProgress.callers, nowNs, Outcome.UNKNOWN);
        }
    }

    private void failLate(List<SnapshotRequest> all, long nowNs, Outcome outcome) {
        all.removeIf(request -> {
            boolean over = request.deadlineNs() - nowNs <= 0;
            if (over) {
                services.fail(
                        request,
                        new FlotillaException.DeadlineExceeded(
                                outcome, replica.key() + " snapshot did not finish before the deadline"));
            }
            return over;
        });
    }

    void failAll(FlotillaException cause) {
        fail(callers, cause);
        if (inProgress != null) {
            fail(inProgress.callers, cause);
        }
    }

    private void fail(List<SnapshotRequest> all, FlotillaException cause) {
        all.forEach(request -> services.fail(request, cause));
        all.clear();
    }

    private void answer(List<SnapshotRequest> all, SnapshotRecord record) {
        SnapshotInfo info = new SnapshotInfo(record.groupId(), record.index(), record.term(), record.length());
        all.forEach(request -> services.runCallback(() -> request.answer(info)));
        all.clear();
    }

    // ---- transfers --------------------------------------------------------------------------------------------------

    /** The replica's outgoing transfers. They are watched until none is left. */
    public OutgoingTransfers transfers() {
        if (transfers == null) {
            transfers = new OutgoingTransfers(replica, services.snapshots());
            services.snapshots().watchTransfers(replica);
        }
        return transfers;
    }

    /** The local snapshot that a host has begun to fetch; null for none. */
    public @Nullable SnapshotRecord snapshotInTransfer(String host) {
        SnapshotTransfer transfer = transfers == null ? null : transfers.find(host);
        return transfer == null ? null : transfer.snapshot();
    }

    /** Whether that host has asked for a snapshot itself, and so needs none of this log after it. */
    public boolean isRequestedBy(String host) {
        SnapshotTransfer transfer = transfers == null ? null : transfers.find(host);
        return transfer != null && transfer.isRequested();
    }

    /** Advances and ends the transfers. Returns whether any is left. */
    public boolean updateTransfers() {
        if (transfers != null
                && !transfers.update(inProgress != null && inProgress.forMember ? inProgress : null, saveNs)) {
            transfers = null;
        }
        return transfers != null;
    }

    /** Frees all that the transfers hold, because the replica has stopped or failed. */
    public void endTransfers() {
        if (transfers != null) {
            transfers.end();
            transfers = null;
        }
    }

    /** Whether the group cannot commit until a member has this replica's snapshot. */
    public boolean isNeededForQuorum() {
        return transfers != null && transfers.isAnyNeeded();
    }

    /** Adds a problem for each member that cannot catch up. */
    public void describeTransferProblems(List<Problem> problems) {
        if (transfers != null) {
            transfers.describeProblems(problems);
        }
    }

    /** Whether a member, an export or a recovery needs the file of an on-disk replica's newest snapshot. */
    public boolean needsFile(SnapshotRecord newest) {
        return (inProgress != null && (!saving || inProgress.existing != null))
                || handle.isExporting()
                || (transfers != null && transfers.needsFile())
                || recoveryNeedsFile(newest);
    }

    /** False if the state was restored from that snapshot, or the durable state reaches it or the start of the log. */
    public boolean recoveryNeedsFile(SnapshotRecord newest) {
        return newest.index() != handle.machine().restoredIndex()
                && feed.syncedIndex() < Math.min(newest.commandIndex(), raft.firstIndex() - 1);
    }

    // ---- taking snapshots -------------------------------------------------------------------------------------------

    /**
     * Requests a snapshot for a lagging member, unless one is in progress. A second snapshot would replace the first
     * during the transfer. Repeat the call while the member waits.
     */
    void requestForMember(String peer) {

        wantedBy = peer;
        wanted = inProgress == null;
        wantedUntilNs = services.nowNs() + SnapshotSupplier.PATIENCE_NS;
        if (inProgress != null && inProgress.existing == null && !inProgress.forMember) {
            saveForMember(inProgress);
        }
        replica.mark(Scheduled.SNAPSHOTS);
    }

    /** Whether the snapshot for a member must wait until the host has sent those of other groups. */
    boolean waitsForQuota() {
        return wanted
                && !automatic
                && !isNeededForQuorum()
                && !services.snapshots().transferFiles().admits(replica.groupId(), wantedBy, services.nowNs());
    }

    private void saveForMember(SnapshotTask task) {
        task.forMember = true;
        task.peer = wantedBy;
        services.snapshots().transferFiles().onSaving(replica.groupId(), wantedBy);
        transfers().onSaveProgress(task.header().index());
    }

    /** Ends the transfers of a snapshot that cannot be read, and takes a new one if it is the newest. */
    public void onDamaged(SnapshotRecord snapshot, Throwable cause) {
        if (transfers != null) {
            transfers.close(snapshot);
        }
        if (snapshot.equals(readableSnapshot())) {
            LOG.error("{} snapshot is unusable; taking a new one: {}", replica.key(), cause.toString());
            faults().onDamaged(snapshot, cause);
            publishFaults();
        }
    }

    /**
     * The newest snapshot; null if there is none, or its file is deleted, known to be damaged, or becoming the state.
     * A damaged state has none, because its snapshot may predate only the discovery.
     */
    public @Nullable SnapshotRecord readableSnapshot() {
        SnapshotRecord newest = handle.snapshot();
        boolean opened = newest != null && newest.isDirectory() && newest.installing();
        return newest != null && newest.hasFile() && !opened && !isDamaged() && !handle.isDamaged() ? newest : null;
    }

    private boolean isDamaged() {
        return faults != null && faults.isDamaged(handle.snapshot());
    }

    /** Whether the last snapshot has failed, and it is too early for another. */
    boolean isBackingOff() {
        return faults != null && faults.isBackingOff(services.nowNs(), isNeededForQuorum());
    }

    private SnapshotFaults faults() {
        faults = Objects.requireNonNullElseGet(faults, SnapshotFaults::new);
        replica.mark(Scheduled.SNAPSHOTS);
        return faults;
    }

    private void publishFaults() {
        handle.publishSaveProblem(faults == null ? null : faults.describe(handle.snapshot()));
    }

    private void clearFaults() {
        faults = null;
        publishFaults();
    }

    /**
     * Compacts the log of an in-memory state machine, and begins a snapshot if
     * one is due.
     */
    void process(long nowNs) {
        wanted = wanted && services.nowNs() - wantedUntilNs < 0;
        retained.advanceGrace(handle.hasSubscriptions(), nowNs);
        if (hasCoveredEntries()) {
            long index = replica.compactableIndex();
            if (index >= raft.firstIndex()) {
                raft.step(new LocalInput.Compact(index), nowNs);
            }
        }
        begin();
        if (faults != null && inProgress == null && !isBackingOff() && !isDue()) {
            clearFaults(); // nothing needs the snapshot that has failed
            handle.publishSnapshotFailure(null);
        }
        if (!hasWork()) {
            replica.unmark(Scheduled.SNAPSHOTS);
        }
    }

    /** Whether {@link #process} may have something to do, now or when time has passed. */
    boolean hasWork() {
        return wanted
                || inProgress != null
                || retained.hasSubscriptions()
                || !callers.isEmpty()
                || faults != null
                || retained.awaitsCover()
                || hasReachedThreshold();
    }

    /** Call periodically. A new snapshot or match index causes a compaction at once, and other changes through this. */
    void recheckCompaction() {
        if (hasCoveredEntries()) {
            replica.mark(Scheduled.SNAPSHOTS);
        }
    }

    private boolean hasCoveredEntries() {
        return automatic && coveredIndex() >= raft.firstIndex();
    }

    /** Called when the state machine has applied entries. */
    void onApplied() {
        if (hasReachedThreshold()) {
            replica.mark(Scheduled.SNAPSHOTS);
        }
    }

    /** Whether a snapshot is due or requested, and has not begun. */
    public boolean isWaiting() {
        return inProgress == null && (!callers.isEmpty() || isDue());
    }

    /** Begins a snapshot if one is waiting, and a thread is free. */
    private void begin() {
        if (feed.isBusy() || !isWaiting()) {
            return;
        }
        long index = feed.appliedIndex();
        SnapshotRecord last = readableSnapshot();
        boolean keepsFile = keepsFile();
        // An old file says nothing about the state on disk, which a caller may want to verify.
        boolean readsState = !automatic
                && handle.machine().directory() == null
                && callers.stream().anyMatch(caller -> !caller.keepsFile());
        boolean reuses =
                !readsState && last != null && last.index() == index && !(keepsFile && last.isOnlyForTransfer());
        if (reuses && callers.isEmpty()) {
            wanted = false;
            return;
        }
        MembershipEntry membership = index == 0 ? null : raft.membershipAt(index);
        if (membership == null
                || handle.machine().isStopping()
                || !services.snapshots().tryReserveThread(replica)) {
            return;
        }
        SnapshotTask task = new SnapshotTask(
                replica,
                header(index, membership),
                services.snapshots().newSnapshotName(replica.key(), index, keepsFile ? "" : transferSuffix()),
                reuses ? last : null,
                services.snapshots().newSnapshotSaver(),
                feed.appliedBytes(),
                new ArrayList<>(callers));
        callers.clear();
        task.beganNs = services.nowNs();
        inProgress = task;
        saving = true;
        feed.setPaused(!reuses);
        if (wanted && !reuses) {
            saveForMember(task);
        }
        wanted = false;
        services.snapshots().begin(task);
    }

    /**
     * An on-disk state machine keeps a file only if the application has asked for it, or for the one that it replaces.
     * A checkpoint is never kept, because it pins the files that the state machine deletes.
     */
    private boolean keepsFile() {
        SnapshotRecord newest = handle.snapshot();
        return handle.machine().directory() == null
                && (automatic
                        || callers.stream().anyMatch(SnapshotRequest::keepsFile)
                        || (newest != null && isDamaged() && !newest.isOnlyForTransfer()));
    }

    /**
     * Ends the name of a snapshot that the replica has only for a transfer or an export; empty if it always keeps one.
     */
    public String transferSuffix() {
        return automatic
                ? ""
                : handle.machine().directory() == null
                        ? SnapshotRecord.TRANSFER_SUFFIX
                        : SnapshotRecord.DIRECTORY_SUFFIX;
    }

    private SnapshotHeader header(long index, MembershipEntry membership) {
        ReplicaMachine machine = handle.machine();
        return new SnapshotHeader(
                replica.groupId(),
                replica.groupUid(),
                index,
                raft.termAt(index),
                machine.commandIndex(),
                machine.kind().code(),
                membership,
                machine.encodeSessions());
    }

    private boolean isDue() {
        return !isBackingOff()
                && ((wanted && !waitsForQuota())
                        || isDamaged()
                        || (automatic && (retained.awaitsCover() || hasReachedThreshold())));
    }

    private boolean hasReachedThreshold() {
        SnapshotRecord last = handle.snapshot();
        long bytes = feed.appliedBytes() - savedBytes;
        long entries = feed.appliedIndex() - (last == null ? 0 : last.index());
        return automatic
                && (bytes >= dueBytes || entries >= dueEntries)
                && (last == null || bytes >= last.length() / 2);
    }

    /** Called when the state is captured, so updates can continue. */
    public void onCaptured(SnapshotTask task) {
        feed.setPaused(false);
        for (SnapshotRequest caller : task.callers) {
            CompletableFuture<Boolean> captured = caller.captured();
            if (captured != null) {
                services.runCallback(() -> captured.complete(true));
            }
        }
    }

    /** Discards the result of the running save, if any, because a received snapshot replaces the state. */
    public void supersede() {
        superseded = true;
    }

    boolean isSaving() {
        return saving;
    }

    /** Whether there is no snapshot work: none in progress, being sent, due, or awaiting a retry or compaction. */
    boolean isIdle() {
        return inProgress == null
                && faults == null
                && pinnedIndex() == SnapshotTransfer.NO_PIN
                && !retained.isInGracePeriod()
                && !isDue();
    }

    /** Called when the task has finished. Returns whether there is a file to record. */
    public boolean onSaved(SnapshotTask task) {
        saving = false;
        feed.setPaused(false);
        Throwable failure = task.failure();
        if (failure == null && task.existing == null && replica.failure() == null && !superseded) {
            recordRetainedLog(true);
            return true;
        }
        inProgress = null;
        if (handle.machine().isStopping()) {
            fail(task.callers, new FlotillaException.Stopped(Outcome.NOT_APPLIED, replica.key() + " is stopping"));
        } else if (task.existing != null) {
            onVerified(task, task.existing);
        } else if (failure != null) {
            onFailed(task, failure);
        }
        return false;
    }

    private void onVerified(SnapshotTask task, SnapshotRecord snapshot) {
        Throwable failure = task.failure();
        if (failure == null) {
            answer(task.callers, snapshot);
        } else {
            onDamaged(snapshot, failure);
            callers.addAll(task.callers);
        }
    }

    private void onFailed(SnapshotTask task, Throwable failure) {
        if (task.mayHaveDamagedState()) {
            String reason = "state machine failed while preparing a snapshot at index "
                    + task.header().index() + ": " + UserExceptions.describe(failure);
            fail(task.callers, new FlotillaException.Unavailable(Outcome.NOT_APPLIED, reason, failure));
            replica.fail(reason, failure);
            return;
        }
        boolean expected = failure instanceof SnapshotStorageException
                || failure instanceof SnapshotAbortedException
                || failure instanceof DamagedStateException
                || failure instanceof StorageFullException;
        String cause = expected ? String.valueOf(failure.getMessage()) : failure.toString();
        Throwable traced = expected || faults != null ? null : failure;
        services.host()
                .groupLog()
                .log(LOG, Level.WARN, replica.groupId(), replica.key() + " snapshot failed: " + cause, traced);
        String shown = expected ? cause : UserExceptions.describe(failure);
        faults().onFailed(shown, services.nowNs());
        publishFaults();
        handle.publishSnapshotFailure("a snapshot cannot be taken: " + shown);
        fail(task.callers, new FlotillaException.SnapshotFailed(replica.key() + " snapshot failed: " + cause, failure));
    }

    /** Called when the snapshot is recorded in the log store. */
    public void onRecorded(SnapshotTask task, SnapshotRecord record) {
        inProgress = null;
        clearFaults();
        handle.publishSnapshotFailure(null);
        savedBytes = task.appliedBytes;
        saveNs = services.nowNs() - task.beganNs;
        replica.mark(Scheduled.SNAPSHOTS);
        handle.publishSnapshot(record);
        if (task.forMember) {
            transfers().onSaveProgress(record.index());
            if (record.isOnlyForTransfer()) {
                transfers().holdFile(task.peer, record.length(), saveNs);
            }
        }
        answer(task.callers, record);
    }

    // ---- compaction -------------------------------------------------------------------------------------------------

    /**
     * Stores the skipped entries and the size of the applied log, if the replica tracks either. Call at each snapshot
     * and sync, because a restart does not replay the entries before it.
     *
     * @param withSessionTable whether the session table, if there is one, is stored in the same batch
     */
    void recordRetainedLog(boolean withSessionTable) {
        SkippedEntries tracked = handle.machine().skippedEntries();
        if (!retained.hasWindow() && (tracked == null || !withSessionTable || handle.isWitness())) {
            return;
        }
        SkippedEntries skipped = tracked == null ? new SkippedEntries(1) : tracked;
        skipped.discardBefore(raft.firstIndex());
        long[] segments = retained.windowSegments();
        RetainedLogRecord record = skipped.toRecord(replica.key(), replica.groupUid(), feed.appliedIndex(), segments);
        handle.publishRetainedLog(record);
        services.save(replica.groupId(), record);
    }

    /** Gives a new subscription its grace period before the sync covers more entries. */
    void beforeSyncEnds(long nowNs) {
        retained.advanceGrace(handle.hasSubscriptions(), nowNs);
        replica.mark(Scheduled.SNAPSHOTS);
    }

    /** The index up to which this replica itself needs no entries. */
    @Override
    public long coveredIndex() {
        SnapshotRecord newest = handle.snapshot();
        return replica.isOnDisk() ? feed.syncedIndex() : newest == null ? 0 : newest.index();
    }

    /** The index up to which the log can be compacted; 0 for none. */
    long compactionIndex() {
        return retained.compactionIndex(coveredIndex());
    }

    /** The size of the applied log that no sync covers yet. */
    public long unsyncedBytes() {
        return retained.bytesAfter(feed.syncedIndex());
    }

    public RetainedLog retained() {
        return retained;
    }

    /**
     * The last entry that counts against the log budget. Nothing can cover later ones.
     */
    @Override
    public long lastBudgetedIndex() {
        boolean disabled = dueEntries == Long.MAX_VALUE && dueBytes == Long.MAX_VALUE;
        return !automatic
                ? Math.min(feed.appliedIndex(), handle.machine().commandIndex())
                : disabled ? coveredIndex() : feed.appliedIndex();
    }

    @Override
    public @Nullable SnapshotRecord newestSnapshot() {
        return handle.snapshot();
    }

    @Override
    public boolean hasDamagedState() {
        return handle.isDamaged();
    }

    @Override
    public boolean isOnDisk() {
        return !automatic;
    }

    @Override
    public long pinnedIndex() {
        return transfers == null ? SnapshotTransfer.NO_PIN : transfers.pinnedIndex();
    }

    @Override
    public long offeredIndex() {
        return transfers == null ? SnapshotTransfer.NO_PIN : transfers.offeredIndex();
    }

    @Override
    public void unpinOldest(String reason) {
        if (transfers != null) {
            transfers.unpinOldest(reason);
        }
    }

    @Override
    public void onCoverWanted() {
        replica.mark(Scheduled.SNAPSHOTS);
    }

    /** The size of the state in bytes, as of the newest snapshot; 0 if it is unknown. */
    public long stateBytes() {
        SnapshotRecord newest = handle.snapshot();
        return newest == null ? 0 : newest.length();
    }

    /**
     * The bytes of the applied entries after the newest snapshot. Those from before the start count as the largest
     * entries, but at most as the state that was opened.
     */
    long bytesSinceSnapshot() {
        SnapshotRecord newest = handle.snapshot();
        long unknown = Math.max(0, startIndex - (newest == null ? 0 : newest.index()));
        long earlier = Math.min(unknown, Integer.MAX_VALUE) * Limits.MAX_PAYLOAD_BYTES;
        return feed.appliedBytes()
                - savedBytes
                + Math.min(earlier, handle.machine().openedBytes());
    }
}
