package io.flotilla.replica;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.SnapshotInfo;
import io.flotilla.codec.StoredRecord.RetainedLogRecord;
import io.flotilla.codec.StoredRecord.SnapshotRecord;
import io.flotilla.config.GroupConfig;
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

    /**
     * After another host fetches a chunk of a snapshot, the log entries that follow the snapshot are kept for this
     * long.
     */
    private static final long SERVING_NS = 30_000_000_000L;

    /**
     * While a snapshot is being fetched, the log that follows it is kept until that log exceeds both this many bytes
     * and the snapshot's size. A member that falls further behind during the transfer would never catch up.
     */
    private static final long SERVING_BYTES = 256L << 20;

    /** Each time the log grows by this many blocks, its block count is checked against the replica's limit. */
    private static final int BLOCKS_PER_CHECK = 256;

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
    private final RetainedLog retained = new RetainedLog();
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
    /** The oldest snapshot that another host is fetching; null for none. */
    private @Nullable SnapshotRecord served;
    /** When a chunk was last fetched. */
    private long servedNs;
    /** The bytes of log that the replica had applied when the first chunk was fetched. */
    private long servedFromBytes;
    /** The newest snapshot, if it is known to be damaged. */
    private @Nullable SnapshotRecord damaged;

    /** The number of blocks that were applied since the last snapshot began. */
    private int blocks;

    private boolean tooManyBlocks;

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
        this.dueBytes = scaled(config.snapshotAfterBytes(), share());
        RetainedLogRecord stored = handle.retainedLog();
        this.retention = config.retainLogBytes() == 0 || handle.isWitness()
                ? null
                : new RetentionWindow(config.retainLogBytes(), stored == null ? new long[0] : stored.segments());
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

    /** Counts applied blocks. */
    void onApplied(int count) {
        int before = blocks;
        blocks = (int) Math.min(Integer.MAX_VALUE, (long) blocks + count);
        if (blocks / BLOCKS_PER_CHECK != before / BLOCKS_PER_CHECK) {
            // The log store keeps an index entry per block on the heap, so many busy groups cannot all have long logs.
            tooManyBlocks = dueEntries != Long.MAX_VALUE && blocks >= scaled(services.logBlocksPerReplica(), share());
        }
        retained.onApplied(feed.appliedIndex(), feed.appliedBytes(), services.laggingLogBytes());
    }

    /**
     * Requests a snapshot for a lagging member, unless one is in progress. A second snapshot would replace the first
     * during the transfer.
     */
    void requestForMember() {
        wanted |= inProgress == null;
    }

    /** Called when another host has fetched a chunk of this snapshot. */
    public void onServed(SnapshotRecord snapshot, long nowNs) {
        SnapshotRecord before = served;
        if (before == null || snapshot.index() < before.index()) {
            served = snapshot;
            servedFromBytes = feed.appliedBytes();
        }
        servedNs = nowNs;
    }

    /** Takes a new snapshot if the damaged snapshot is the newest. */
    public void onDamaged(SnapshotRecord snapshot) {
        if (snapshot.equals(handle.snapshot())) {
            damaged = snapshot;
            wanted = true;
        }
    }

    boolean isDamaged(SnapshotRecord snapshot) {
        return snapshot.equals(damaged);
    }

    /**
     * Runs in each iteration of the replica: compacts the log of an in-memory state machine, and begins a snapshot if
     * one is due.
     */
    void process(long nowNs) {
        endServing(nowNs);
        advanceGrace(nowNs);
        SnapshotRecord newest = handle.snapshot();
        if (automatic && newest != null && newest.index() >= raft.firstIndex()) {
            long index = replica.compactableIndex();
            if (index >= raft.firstIndex()) {
                raft.step(new LocalInput.Compact(index), nowNs);
            }
        }
        begin(nowNs);
    }

    private void endServing(long nowNs) {
        SnapshotRecord now = served;
        if (now != null
                && (nowNs - servedNs > SERVING_NS
                        || feed.appliedBytes() - servedFromBytes > Math.max(SERVING_BYTES, now.length()))) {
            served = null;
        }
    }

    /** Begins a snapshot if one is due or requested, and a thread is free. */
    private void begin(long nowNs) {
        if (inProgress != null || feed.isBusy() || (callers.isEmpty() && !isDue(nowNs))) {
            return;
        }
        long index = feed.appliedIndex();
        SnapshotRecord last = handle.snapshot();
        if (last != null && last.index() == index && !isDamaged(last)) {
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
        SnapshotTask task = new SnapshotTask(
                replica, header, services.snapshotStorage(), feed.appliedBytes(), new ArrayList<>(callers));
        callers.clear();
        wanted = false;
        blocks = 0;
        tooManyBlocks = false;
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
        SnapshotRecord last = handle.snapshot();
        long bytes = feed.appliedBytes() - savedBytes;
        long entries = feed.appliedIndex() - (last == null ? 0 : last.index());
        return (bytes >= dueBytes || entries >= dueEntries || tooManyBlocks)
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
                && served == null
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
        handle.publishSnapshot(record);
        answer(task.callers, record);
    }

    // ---- compaction -------------------------------------------------------------------------------------------------

    /** Called when the last entry of a block has been applied. */
    void onBlockApplied(EntryBlock block) {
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
    private long coveredIndex() {
        SnapshotRecord newest = handle.snapshot();
        return replica.isOnDisk() ? feed.syncedIndex() : newest == null ? 0 : newest.index();
    }

    /** The index up to which the log can be compacted; 0 for none. */
    long compactionIndex(boolean snapshotsAreSent) {
        SnapshotRecord fetched = served;
        long index = retained.compactionIndex(coveredIndex(), raft.matchedByAll(), snapshotsAreSent);
        index = retention == null ? index : Math.min(index, retention.compactionIndex());
        index = grace == null ? index : Math.min(index, grace.compactionIndex());
        return fetched == null ? index : Math.min(index, fetched.index());
    }
}
