package io.flotilla.engine.snapshot;

import io.flotilla.codec.RecordCodec;
import io.flotilla.codec.StoredRecord.SnapshotRecord;
import io.flotilla.engine.identity.RecordKeys;
import io.flotilla.engine.log.LogReclaimer;
import io.flotilla.engine.log.PendingWrites;
import io.flotilla.engine.runtime.SnapshotThreads;
import io.flotilla.engine.worker.ActiveReplicas;
import io.flotilla.engine.worker.Counters;
import io.flotilla.engine.worker.Gauges;
import io.flotilla.engine.worker.Inbox;
import io.flotilla.engine.worker.SnapshotWork;
import io.flotilla.engine.worker.Timers;
import io.flotilla.engine.worker.WorkerEvent;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.internal.LocalInput;
import io.flotilla.model.internal.Message;
import io.flotilla.raft.RoleKind;
import io.flotilla.replica.Replica;
import io.flotilla.replica.Scheduled.WorkList;
import io.flotilla.replica.SnapshotRunner;
import io.flotilla.replica.SnapshotTask;
import io.flotilla.snapshot.OutgoingSnapshot;
import io.flotilla.snapshot.SnapshotSaver;
import io.flotilla.snapshot.SnapshotSlots;
import io.flotilla.snapshot.TransferFileQuota;
import io.flotilla.spi.WriteBatch;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the snapshots that one step worker's replicas are taking: writing on a snapshot thread, recording in the log
 * store, and deleting the previous file. Owned by the step worker.
 */
public final class SnapshotScheduler implements SnapshotRunner {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotScheduler.class);

    private final SnapshotThreads threads;
    private final SnapshotResources transfers;
    private final Inbox inbox;
    private final ActiveReplicas groups;
    private final PendingWrites writes;
    private final Counters counters;
    private final Timers timers;
    private final LogReclaimer reclaimer;
    private final long laggingLogBytes;
    private final TransferWatch transferWatch;
    /** Replicas that wait for a thread. */
    private final ArrayDeque<Replica> waiting = new ArrayDeque<>(1);

    public SnapshotScheduler(
            SnapshotThreads threads,
            SnapshotResources transfers,
            Inbox inbox,
            ActiveReplicas groups,
            PendingWrites writes,
            Counters counters,
            Timers timers,
            LogReclaimer reclaimer,
            long laggingLogBytes) {
        this.threads = threads;
        this.transfers = transfers;
        this.inbox = inbox;
        this.groups = groups;
        this.writes = writes;
        this.counters = counters;
        this.timers = timers;
        this.reclaimer = reclaimer;
        this.laggingLogBytes = laggingLogBytes;
        this.transferWatch = new TransferWatch(groups, writes, transfers);
    }

    public TransferWatch transferWatch() {
        return transferWatch;
    }

    @Override
    public boolean tryReserveThread(Replica replica) {
        if (threads.tryReserve(replica.snapshots().isNeededForQuorum())) {
            replica.setListed(WorkList.SNAPSHOT, false);
            return true;
        }
        if (replica.setListed(WorkList.SNAPSHOT, true)) {
            waiting.add(replica);
        }
        return false;
    }

    @Override
    public void begin(SnapshotTask task) {
        threads.run(new SnapshotWork(task, threads, inbox));
    }

    @Override
    public void watchTransfers(Replica replica) {
        transferWatch.add(replica);
    }

    @Override
    public void fetch(Replica replica, Message.SnapshotOffer offer, String fromHost) {
        inbox.post(new WorkerEvent.Offered(replica, offer, fromHost));
    }

    @Override
    public String newSnapshotName(ReplicaKey key, long index, String suffix) {
        return transfers.newFileName(key, index, suffix);
    }

    @Override
    public SnapshotSaver newSnapshotSaver() {
        return transfers.newSaver();
    }

    @Override
    public SnapshotSlots outgoingSlots() {
        return transfers.outgoing();
    }

    @Override
    public TransferFileQuota transferFiles() {
        return transfers.quota();
    }

    @Override
    public OutgoingSnapshot openSnapshot(String name) {
        return transfers.open(name);
    }

    @Override
    public void closeSnapshot(OutgoingSnapshot file) {
        if (!transfers.submitFileIo(file::close)) {
            file.close();
        }
    }

    @Override
    public void onLogApplied(long bytes, long blocks) {
        reclaimer.onApplied(bytes, blocks);
    }

    @Override
    public long laggingLogBytes() {
        return laggingLogBytes;
    }

    @Override
    public long nowNs() {
        return timers.nowNs();
    }

    /** Called when the state is captured, so updates can continue. */
    public void onCaptured(SnapshotTask task) {
        task.replica().snapshots().onCaptured(task);
        groups.touchIfPresent(task.replica());
        if (task.isCut()) {
            onThreadFreed();
        }
    }

    /** Called when a snapshot task has finished. */
    public void onSaved(SnapshotWork work) {
        SnapshotTask task = work.task();
        Replica replica = task.replica();
        boolean good = replica.snapshots().onSaved(task);
        groups.touchIfPresent(replica);
        if (!good) {
            finishTask(work, task.name());
            return;
        }
        SnapshotRecord record = task.record();
        writes.add(new WriteBatch.RecordWrite(RecordKeys.snapshotKey(record.groupId()), RecordCodec.encode(record)));
        writes.whenDurable(() -> onRecorded(work, record));
    }

    private void onRecorded(SnapshotWork work, SnapshotRecord record) {
        Replica replica = work.task().replica();
        SnapshotRecord before = replica.handle().snapshot();
        replica.snapshots().onRecorded(work.task(), record);
        counters.onSnapshot();
        if (record.isOnlyForTransfer() && groups.contains(replica)) {
            transferWatch.add(replica);
        }
        LOG.debug("{} took a snapshot: {}", replica.key(), record);
        groups.touchIfPresent(replica);
        if (groups.contains(replica) && replica.raft().role() == RoleKind.LEADER) {
            groups.input(replica, new LocalInput.MatchDue()); // lets the members compact their logs
        }
        finishTask(work, before == null || !before.hasFile() ? null : before.name());
    }

    /** Releases the task's thread, and deletes {@code obsolete} unless that is null or names the recorded file. */
    private void finishTask(SnapshotWork work, @Nullable String obsolete) {
        SnapshotRecord recorded = work.handle().snapshot();
        if (obsolete != null && (recorded == null || !recorded.name().equals(obsolete))) {
            delete(obsolete);
        }
        work.releaseThread();
        onThreadFreed();
    }

    /** Deletes a snapshot file that no record refers to any more. */
    public void delete(String obsolete) {
        transfers.delete(obsolete);
    }

    /** Takes the places of slow and hung saves if others wait for them. Call several times a second. */
    public void replaceSlowSaves(long nowNs) {
        if (threads.pool().replaceSlowThreads(nowNs, !waiting.isEmpty())) {
            onThreadFreed();
        }
    }

    /**
     * Called when a snapshot thread may be free. The first idle replica in the queue tries again; busy replicas retry
     * when their task ends.
     */
    public void onThreadFreed() {
        for (Replica replica = waiting.poll(); replica != null; replica = waiting.poll()) {
            // Skip a replica that no longer waits, or the rest would wait for the next period.
            if (replica.setListed(WorkList.SNAPSHOT, false)
                    && groups.contains(replica)
                    && replica.failure() == null
                    && replica.snapshots().isWaiting()) {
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
