package io.flotilla.replica;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.SnapshotInfo;
import io.flotilla.codec.StoredRecord.RetainedLogRecord;
import io.flotilla.codec.StoredRecord.SnapshotRecord;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.Limits;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.LocalInput;
import io.flotilla.model.MembershipEntry;
import io.flotilla.raft.RaftNode;
import io.flotilla.request.SnapshotRequest;
import io.flotilla.rsm.ReplicaMachine;
import io.flotilla.rsm.SkippedEntries;
import io.flotilla.snapshot.SnapshotHeader;
import io.flotilla.snapshot.SnapshotStorageException;
import io.flotilla.statemachine.SnapshotAbortedException;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.statemachine.StorageFullException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when one replica takes a snapshot, and tracks the snapshot and the callers waiting for it. Owned by the step
 * worker.
 *
 * <p>A snapshot that is due or requested reserves a snapshot thread, and pauses updates until the state is captured.
 * When its file is durable and recorded in the log store, the log can be compacted.
 */
public final class Snapshots {
    private static final Logger LOG = LoggerFactory.getLogger(Snapshots.class);

    /** The pause after a failed snapshot; doubled each time, up to five minutes. */
    private static final long RETRY_NS = 10_000_000_000L;

    private static final int MAX_DOUBLINGS = 5;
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
    /** Null unless the replica is configured to retain log. */
    private final @Nullable RetentionWindow retention;
    /** Null unless the replica has subscriptions. */
    private @Nullable CompactionGrace grace;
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

    /** Whether a lagging member needs a snapshot. */
    private boolean wanted;

    private boolean offered;

    /** The newest snapshot, if it is known to be damaged. */
    private @Nullable SnapshotRecord damaged;

    private int failures;
    private long notBeforeNs;

    Snapshots(Replica replica, RaftNode raft, ApplyFeed feed, ReplicaServices services) {
        this.replica = replica;
        this.raft = raft;
        this.feed = feed;
        this.services = services;
        this.handle = replica.handle();
        GroupConfig config = handle.config();
        this.automatic = handle.machine().kind() != StateMachineKind.ON_DISK;
        this.dueEntries = scaled(config.snapshotAfterEntries(), share());
        this.startIndex = feed.appliedIndex();
        this.retained = new RetainedLog(replica, services);
        this.dueBytes = scaled(config.snapshotAfterBytes(), share());
        RetainedLogRecord stored = handle.retainedLog();
        this.retention = config.retainLogBytes() == 0 || handle.isWitness()
                ? null
                : new RetentionWindow(config.retainLogBytes(), stored == null ? new long[0] : stored.segments());
        SnapshotRecord newest = handle.snapshot();
        if (newest != null && newest.isOnlyForTransfer() && !newest.installing()) {
            services.deleteSnapshotWhenUnused(replica);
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

    // ---- taking snapshots -------------------------------------------------------------------------------------------

    /**
     * Requests a snapshot for a lagging member, unless one is in progress. A second snapshot would replace the first
     * during the transfer.
     */
    void requestForMember() {
        wanted |= inProgress == null;
        replica.mark(Scheduled.SNAPSHOTS);
    }

    /** As {@link #requestForMember()}, and pins the log that will follow the snapshot for the member on that host. */
    void requestForMember(String host, long nowNs) {
        requestForMember();
        if (inProgress == null) {
            retained.pins(nowNs).onOffered(host, feed.appliedIndex(), nowNs);
        } else {
            retained.pins(nowNs).onProgress(host, inProgress.header().index(), nowNs);
        }
    }

    /** Called when another host has fetched a chunk of this snapshot. {@code nowNs} is protocol time. */
    public void onServed(String host, SnapshotRecord snapshot, long nowNs) {
        retained.pins(nowNs).onServed(host, snapshot.index(), snapshot.length(), nowNs);
    }

    /** Takes a new snapshot if the damaged snapshot is the newest. */
    public void onDamaged(SnapshotRecord snapshot) {
        if (snapshot.equals(handle.snapshot())) {
            damaged = snapshot;
            replica.mark(Scheduled.SNAPSHOTS);
            wanted = true;
        }
    }

    boolean isReadable(SnapshotRecord snapshot) {
        return snapshot.hasFile() && !snapshot.equals(damaged);
    }

    /** Called when the newest snapshot is offered. The member may have to wait long for its turn to fetch it. */
    void onOffered() {
        offered = true;
    }

    /** Whether a snapshot was offered since the last call, is being taken, or has a transfer that makes progress. */
    public boolean pollInUse() {
        boolean used = offered || inProgress != null || retained.isPinned();
        offered = false;
        return used;
    }

    /**
     * Compacts the log of an in-memory state machine, and begins a snapshot if
     * one is due.
     */
    void process(long nowNs) {
        retained.updatePins(nowNs);
        advanceGrace(nowNs);
        if (hasCoveredEntries()) {
            long index = replica.compactableIndex();
            if (index >= raft.firstIndex()) {
                raft.step(new LocalInput.Compact(index), nowNs);
            }
        }
        begin(nowNs);
        if (!hasWork()) {
            replica.unmark(Scheduled.SNAPSHOTS);
        }
    }

    /** Whether {@link #process} may have something to do, now or when time has passed. */
    boolean hasWork() {
        return wanted
                || inProgress != null
                || grace != null
                || !callers.isEmpty()
                || retained.hasWork()
                || hasCoveredEntries()
                || hasReachedThreshold();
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

    /** Begins a snapshot if one is due or requested, and a thread is free. */
    private void begin(long nowNs) {
        if (inProgress != null || feed.isBusy() || (callers.isEmpty() && !isDue(nowNs))) {
            return;
        }
        long index = feed.appliedIndex();
        SnapshotRecord last = handle.snapshot();
        if (last != null
                && last.index() == index
                && isReadable(last)
                && (callers.isEmpty() || !last.isOnlyForTransfer())) {
            wanted = false;
            answer(callers, last);
            return;
        }
        MembershipEntry membership = index == 0 ? null : raft.membershipAt(index);
        ReplicaMachine machine = handle.machine();
        if (membership == null || machine.isStopping() || !services.tryReserveSnapshotThread(replica)) {
            return;
        }
        SnapshotHeader header = new SnapshotHeader(
                replica.key().groupId(),
                replica.groupUid(),
                index,
                raft.termAt(index),
                machine.commandIndex(),
                machine.kind().code(),
                membership,
                machine.encodeSessions());
        // The time makes the name unique: an earlier file at this index may still wait for its deletion.
        String suffix =
                automatic || !callers.isEmpty() ? "" : "-" + Long.toHexString(nowNs) + SnapshotRecord.TRANSFER_SUFFIX;
        SnapshotTask task = new SnapshotTask(
                replica, header, suffix, services.snapshotStorage(), feed.appliedBytes(), new ArrayList<>(callers));
        callers.clear();
        wanted = false;
        inProgress = task;
        saving = true;
        feed.setPaused(true);
        services.save(task);
    }

    private boolean isDue(long nowNs) {
        if (failures > 0 && nowNs - notBeforeNs < 0) {
            return false;
        }
        if (wanted || !automatic) {
            return wanted;
        }
        return retained.awaitsCover() || hasReachedThreshold();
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
    public void onCaptured() {
        feed.setPaused(false);
    }

    boolean isSaving() {
        return saving;
    }

    /** Whether there is no snapshot work: none in progress, being sent, due, or awaiting a retry or compaction. */
    boolean isIdle(long nowNs) {
        return inProgress == null
                && !retained.isPinned()
                && !isInGracePeriod()
                && (failures == 0 || nowNs - notBeforeNs >= 0)
                && !isDue(nowNs);
    }

    /** Called when the task has finished. Returns whether there is a file to record. */
    public boolean onSaved(SnapshotTask task, long nowNs) {
        saving = false;
        feed.setPaused(false);
        Throwable failure = task.failure();
        if (failure == null && replica.failure() == null) {
            recordRetainedLog(true);
            return true;
        }
        inProgress = null;
        if (handle.machine().isStopping()) {
            fail(task.callers, new FlotillaException.Stopped(Outcome.NOT_APPLIED, replica.key() + " is stopping"));
        } else if (failure != null) {
            onFailed(task, failure, nowNs);
        }
        return false;
    }

    private void onFailed(SnapshotTask task, Throwable failure, long nowNs) {
        if (!(failure instanceof SnapshotStorageException
                || failure instanceof SnapshotAbortedException
                || failure instanceof StorageFullException)) {
            String reason = "state machine failed while taking a snapshot at index "
                    + task.header().index() + ": " + failure;
            fail(task.callers, new FlotillaException.Unavailable(Outcome.NOT_APPLIED, reason, failure));
            replica.fail(reason, failure);
            return;
        }
        notBeforeNs = nowNs + (RETRY_NS << Math.min(failures, MAX_DOUBLINGS));
        failures++;
        handle.publishSnapshotFailure("a snapshot cannot be taken: " + failure.getMessage());
        LOG.warn("{} snapshot failed; the log is not compacted: {}", replica.key(), failure.getMessage());
        fail(
                task.callers,
                new FlotillaException.SnapshotFailed(
                        replica.key() + " snapshot failed: " + failure.getMessage(), failure));
    }

    /** Called when the snapshot is recorded in the log store. */
    public void onRecorded(SnapshotTask task, SnapshotRecord record) {
        inProgress = null;
        failures = 0;
        handle.publishSnapshotFailure(null);
        damaged = null;
        savedBytes = task.appliedBytes;
        replica.mark(Scheduled.SNAPSHOTS);
        handle.publishSnapshot(record);
        answer(task.callers, record);
    }

    // ---- compaction -------------------------------------------------------------------------------------------------

    /** Called when the last entry of a block has been applied. */
    void onBlockApplied(EntryBlock block) {
        retained.onApplied(block);
        if (retention != null) {
            retention.add(block.lastIndex(), block.length());
        }
    }

    /**
     * Stores the skipped entries and the size of the applied log, if the replica tracks either. Call at each snapshot
     * and sync, because a restart does not replay the entries before it.
     *
     * @param withSessionTable whether the session table, if there is one, is stored in the same batch
     */
    void recordRetainedLog(boolean withSessionTable) {
        SkippedEntries tracked = handle.machine().skippedEntries();
        if (retention == null && (tracked == null || !withSessionTable || handle.isWitness())) {
            return;
        }
        SkippedEntries skipped = tracked == null ? new SkippedEntries(1) : tracked;
        skipped.discardBefore(raft.firstIndex());
        long[] segments = retention == null ? new long[0] : retention.toPairs();
        services.recordRetainedLog(
                handle, skipped.toRecord(replica.key(), replica.groupUid(), feed.appliedIndex(), segments));
    }

    /** Gives a new subscription its grace period before the sync covers more entries. */
    void beforeSyncEnds(long nowNs) {
        advanceGrace(nowNs);
        replica.mark(Scheduled.SNAPSHOTS);
    }

    private void advanceGrace(long nowNs) {
        if (!handle.hasSubscriptions()) {
            grace = null;
        } else if (grace == null) {
            grace = new CompactionGrace(coveredIndex());
        } else {
            grace.advance(coveredIndex(), nowNs);
        }
    }

    private boolean isInGracePeriod() {
        return grace != null && grace.isRunning();
    }

    /** The index up to which this replica itself needs no entries. */
    long coveredIndex() {
        SnapshotRecord newest = handle.snapshot();
        return replica.isOnDisk() ? feed.syncedIndex() : newest == null ? 0 : newest.index();
    }

    /** The index up to which the log can be compacted; 0 for none. */
    long compactionIndex() {
        long index = retained.compactionIndex(coveredIndex());
        index = retention == null ? index : Math.min(index, retention.compactionIndex());
        return grace == null ? index : Math.min(index, grace.compactionIndex());
    }

    public RetainedLog retained() {
        return retained;
    }

    /** The last entry that counts against the log budget. The user has asked to keep later ones, or nothing can cover them. */
    long lastBudgetedIndex() {
        boolean disabled = dueEntries == Long.MAX_VALUE && dueBytes == Long.MAX_VALUE;
        long index = !automatic
                ? Math.min(feed.appliedIndex(), handle.machine().commandIndex())
                : disabled ? coveredIndex() : feed.appliedIndex();
        return retention == null ? index : Math.min(index, retention.compactionIndex());
    }

    /** The size of the state in bytes, as of the newest snapshot; 0 if it is unknown. */
    public long stateBytes() {
        SnapshotRecord newest = handle.snapshot();
        return newest == null ? 0 : newest.length();
    }

    /** The bytes of the applied entries after the newest snapshot. Entries of unknown size count as the largest. */
    long bytesSinceSnapshot() {
        SnapshotRecord newest = handle.snapshot();
        long unknown = Math.max(0, startIndex - (newest == null ? 0 : newest.index()));
        return feed.appliedBytes() - savedBytes + Math.min(unknown, Integer.MAX_VALUE) * Limits.MAX_PAYLOAD_BYTES;
    }
}
