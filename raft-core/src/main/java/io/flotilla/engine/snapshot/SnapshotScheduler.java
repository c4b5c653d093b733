package io.flotilla.engine.snapshot;

import io.flotilla.codec.RecordCodec;
import io.flotilla.codec.StoredRecord.SnapshotRecord;
import io.flotilla.engine.identity.RecordKeys;
import io.flotilla.engine.log.PendingWrites;
import io.flotilla.engine.runtime.SnapshotThreads;
import io.flotilla.engine.worker.ActiveReplicas;
import io.flotilla.engine.worker.Counters;
import io.flotilla.engine.worker.Gauges;
import io.flotilla.engine.worker.Inbox;
import io.flotilla.engine.worker.SnapshotWork;
import io.flotilla.engine.worker.WorkerEvent;
import io.flotilla.model.LocalInput;
import io.flotilla.raft.RoleKind;
import io.flotilla.replica.Replica;
import io.flotilla.replica.Scheduled.WorkList;
import io.flotilla.replica.SnapshotTask;
import io.flotilla.snapshot.SnapshotHeader;
import io.flotilla.spi.SnapshotStorage;
import io.flotilla.spi.WriteBatch;
import java.io.IOException;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the snapshots that one step worker's replicas are taking: writing on a snapshot thread, recording in the log
 * store, and deleting the previous file. Owned by the step worker.
 */
public final class SnapshotScheduler {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotScheduler.class);

    private final SnapshotThreads threads;
    private final SnapshotStorage snapshotStorage;
    private final Inbox inbox;
    private final ActiveReplicas groups;
    private final PendingWrites writes;
    private final Counters counters;
    private final TransferFiles transferFiles;
    /** Replicas that wait for a thread. */
    private final ArrayDeque<Replica> waiting = new ArrayDeque<>(1);

    /** Files that wait for a thread to delete them. */
    private final ArrayDeque<String> obsoleteFiles = new ArrayDeque<>(1);

    public SnapshotScheduler(
            SnapshotThreads threads,
            SnapshotStorage snapshotStorage,
            Inbox inbox,
            ActiveReplicas groups,
            PendingWrites writes,
            Counters counters) {
        this.threads = threads;
        this.snapshotStorage = snapshotStorage;
        this.inbox = inbox;
        this.groups = groups;
        this.writes = writes;
        this.counters = counters;
        this.transferFiles = new TransferFiles(groups, writes, this::delete);
    }

    public TransferFiles transferFiles() {
        return transferFiles;
    }

    /** Reserves a thread for the replica. If none is free, returns false, and the replica is processed again later. */
    public boolean tryReserveThread(Replica replica) {
        if (threads.tryReserve()) {
            replica.setListed(WorkList.SNAPSHOT, false);
            return true;
        }
        if (replica.setListed(WorkList.SNAPSHOT, true)) {
            waiting.add(replica);
        }
        return false;
    }

    public void begin(SnapshotTask task) {
        threads.run(new SnapshotWork(task, threads, inbox));
    }

    /** Called when the state is captured, so updates can continue. */
    public void onCaptured(SnapshotTask task) {
        task.replica().snapshots().onCaptured();
        groups.touchIfPresent(task.replica());
    }

    /** Called when a snapshot task has finished. */
    public void onSaved(SnapshotWork work, long nowNs) {
        SnapshotTask task = work.task();
        Replica replica = task.replica();
        boolean good = replica.snapshots().onSaved(task, nowNs);
        groups.touchIfPresent(replica);
        if (!good) {
            finishTask(work, task.failure() == null ? task.name() : null);
            return;
        }
        SnapshotHeader header = task.header();
        SnapshotRecord record = new SnapshotRecord(
                header.groupId(),
                header.groupUid(),
                task.name(),
                header.index(),
                header.term(),
                header.commandIndex(),
                task.length(),
                task.checksum(),
                false);
        writes.add(new WriteBatch.RecordWrite(RecordKeys.snapshotKey(record.groupId()), RecordCodec.encode(record)));
        writes.whenDurable(() -> onRecorded(work, record));
    }

    private void onRecorded(SnapshotWork work, SnapshotRecord record) {
        Replica replica = work.task().replica();
        SnapshotRecord before = replica.handle().snapshot();
        replica.snapshots().onRecorded(work.task(), record);
        counters.onSnapshot();
        if (record.isOnlyForTransfer() && groups.contains(replica)) {
            transferFiles.add(replica);
        }
        LOG.debug("{} took a snapshot: {}", replica.key(), record);
        groups.touchIfPresent(replica);
        if (groups.contains(replica) && replica.raft().role() == RoleKind.LEADER) {
            groups.input(replica, new LocalInput.MatchDue()); // lets the members compact their logs
        }
        finishTask(work, before == null || before.name().equals(record.name()) ? null : before.name());
    }

    /** Releases the task's thread, after deleting {@code obsolete} unless that is null. */
    private void finishTask(SnapshotWork work, @Nullable String obsolete) {
        if (obsolete == null) {
            work.releaseThread();
            onThreadFreed();
            return;
        }
        deleteThen(obsolete, work::releaseThread);
    }

    /** Deletes a snapshot file that no record refers to any more, as soon as a thread is free. */
    public void delete(String obsolete) {
        obsoleteFiles.add(obsolete);
        deleteNext();
    }

    private void deleteNext() {
        if (!obsoleteFiles.isEmpty() && threads.tryReserve()) {
            deleteThen(obsoleteFiles.remove(), threads::release);
        }
    }

    private void deleteThen(String obsolete, Runnable releaseThread) {
        threads.run(() -> {
            try {
                snapshotStorage.delete(obsolete);
            } catch (IOException | RuntimeException e) {
                LOG.warn(
                        "cannot delete obsolete snapshot {}; it stays until the next start: {}",
                        obsolete,
                        e.toString());
            }
            releaseThread.run();
            inbox.post(new WorkerEvent.SnapshotThreadFreed());
        });
    }

    /**
     * Called when a snapshot thread may be free. The first idle replica in the queue tries again; busy replicas retry
     * when their task ends.
     */
    public void onThreadFreed() {
        deleteNext();
        for (Replica replica = waiting.poll(); replica != null; replica = waiting.poll()) {
            // Skip a replica that has taken a thread since it was queued, or the rest would wait for the next period.
            if (replica.setListed(WorkList.SNAPSHOT, false) && groups.contains(replica) && replica.failure() == null) {
                groups.touch(replica);
                if (!replica.isBusy()) {
                    return;
                }
            }
        }
    }

    public void reportGauges(Gauges load) {
        load.add("snapshots_waiting", waiting.size());
    }
}
