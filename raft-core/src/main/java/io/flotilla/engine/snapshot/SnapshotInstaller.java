package io.flotilla.engine.snapshot;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.ProblemKind;
import io.flotilla.codec.RecordCodec;
import io.flotilla.codec.StoredRecord;
import io.flotilla.codec.StoredRecord.SnapshotRecord;
import io.flotilla.engine.identity.RecordKeys;
import io.flotilla.engine.log.PendingWrites;
import io.flotilla.engine.routing.RequestRouter;
import io.flotilla.engine.runtime.HostThreads;
import io.flotilla.engine.worker.ActiveReplicas;
import io.flotilla.engine.worker.Control;
import io.flotilla.engine.worker.GroupEvents;
import io.flotilla.engine.worker.StartingReplicas;
import io.flotilla.model.HardState;
import io.flotilla.model.LogStart;
import io.flotilla.model.LogWrite;
import io.flotilla.model.MembershipEntry;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.TermRuns;
import io.flotilla.raft.InitialState;
import io.flotilla.replica.FailedRestore;
import io.flotilla.replica.GroupWork;
import io.flotilla.replica.Replica;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.replica.ReplicaPhase;
import io.flotilla.replica.ReplicaServices;
import io.flotilla.replica.Symptom;
import io.flotilla.replica.WaitingLog;
import io.flotilla.report.GroupLog;
import io.flotilla.snapshot.SnapshotHeader;
import io.flotilla.snapshot.SnapshotMeter;
import io.flotilla.spi.LogSize;
import io.flotilla.spi.WriteBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Installs snapshots received from other hosts. Owned by the step worker.
 *
 * <pre>
 *   1 The replica leaves {@link ActiveReplicas}, and its updates finish. Only step 4 waits for a save.
 *   2 One write batch replaces its log, memberships and snapshot record.
 *   3 A temporary replica runs with the log after the snapshot and no state machine.
 *   4 The state machine finishes restoring the snapshot, and the replica resumes.
 * </pre>
 *
 * <p>The temporary replica votes and accepts entries, which the group may need if other members fail. It applies no
 * entries and takes no snapshots. It leads only if no other voter can, and then hands over. After a crash before step
 * 2, the replica restarts from its old log. After a later crash, the snapshot is restored again, regardless of the
 * state machine's own data.
 *
 * <p>If the file is damaged, the temporary replica fetches another, and begins again at step 1.
 */
public final class SnapshotInstaller {

    /** Starts the temporary replica. */
    @FunctionalInterface
    public interface TemporaryReplicas {
        void start(ReplicaHandle handle, InitialState from, String text, @Nullable LogSize logSize);
    }

    private static final class Install {
        final Replica replica;
        /** That of the snapshot; null if an earlier process has already replaced the log. */
        final @Nullable MembershipEntry membership;

        final SnapshotRecord record;
        boolean writing;
        /** The state of the log after the snapshot; null until that state is durable. */
        @Nullable
        InitialState next;

        Control.@Nullable Stop stop;
        /** Null until a restore has failed. */
        @Nullable
        FailedRestore failed;
        /** Whether the restore waits for a place in the queue. */
        boolean refused;

        Install(Replica replica, @Nullable MembershipEntry membership, SnapshotRecord record) {
            this.replica = replica;
            this.membership = membership;
            this.record = record;
        }
    }

    private final HostThreads threads;
    private final GroupEvents events;
    private final ActiveReplicas groups;
    private final StartingReplicas starting;
    private final PendingWrites writes;
    private final ReplicaServices services;
    private final SnapshotScheduler snapshotScheduler;
    private final TemporaryReplicas temporaryReplicas;
    private final RequestRouter router;
    private final TreeMap<Long, Install> byGroup = new TreeMap<>();

    public SnapshotInstaller(
            HostThreads threads,
            GroupEvents events,
            ActiveReplicas groups,
            StartingReplicas starting,
            PendingWrites writes,
            ReplicaServices services,
            SnapshotScheduler snapshotScheduler,
            TemporaryReplicas temporaryReplicas,
            RequestRouter router) {
        this.threads = threads;
        this.events = events;
        this.groups = groups;
        this.writes = writes;
        this.services = services;
        this.snapshotScheduler = snapshotScheduler;
        this.temporaryReplicas = temporaryReplicas;
        this.router = router;
        this.starting = starting;
    }

    GroupLog groupLog() {
        return services.host().groupLog();
    }

    private @Nullable Install remove(long groupId) {
        starting.setInstalling(groupId, false);
        return byGroup.remove(groupId);
    }

    /** Starts to install a snapshot that was received completely. */
    void begin(Replica replica, SnapshotHeader header, SnapshotRecord record) {
        Install install = new Install(replica, header.membership(), record);
        groups.remove(record.groupId());
        Install earlier = byGroup.put(record.groupId(), install);
        if (earlier != null && earlier.failed != null) {
            install.failed = earlier.failed;
            earlier.failed.onReplaced();
        }
        starting.setInstalling(record.groupId(), true);
        replica.takeRepeatable().forEach(router::dispatch);
        replica.failPending(new FlotillaException.Unavailable(
                Outcome.UNKNOWN, replica.key() + " " + statusText(install.record) + "; try again", null));
        replica.handle().machine().stopSaving();
        replica.snapshots().supersede();
        if (replica.failure() == null) { // its last processing, in groups.remove, may have failed it
            replica.handle()
                    .publishPhase(ReplicaPhase.INSTALLING, ProblemKind.INSTALLING_SNAPSHOT, statusText(install.record));
        }
        onWorkEnded();
    }

    /** Continues the install of an earlier run, whose file has turned out to be unusable. */
    public void resume(ReplicaHandle handle, InitialState from, @Nullable LogSize logSize) {
        SnapshotRecord record = Objects.requireNonNull(handle.snapshot());
        temporaryReplicas.start(handle, from, statusText(record), logSize);
        Replica temporary = groups.find(record.groupId());
        if (temporary != null) {
            Install install = new Install(temporary, null, record);
            install.writing = true;
            install.next = from;
            byGroup.put(record.groupId(), install);
            starting.setInstalling(record.groupId(), true);
            recover(install, from);
        }
    }

    private static String statusText(SnapshotRecord record) {
        return "installing a snapshot up to index " + record.index();
    }

    /** Continues the installs whose replicas have no more work on other threads. */
    public void onWorkEnded() {
        for (Install install : new ArrayList<>(byGroup.values())) {
            if (install.writing || install.replica.isApplying()) {
                continue;
            }
            if (install.replica.failure() == null) {
                install.writing = true;
                writes.whenAllDurable(() -> replaceLog(install));
            } else {
                // The state machine failed in its last task, so the replica stays visible, but disabled.
                remove(install.record.groupId());
                snapshotScheduler.delete(install.record.name());
                groups.add(install.replica);
            }
        }
    }

    /**
     * Replaces the log with the snapshot in one batch. All earlier writes must be durable. A log that has the
     * snapshot's last entry stays, because the leader may have counted its later entries.
     */
    private void replaceLog(Install install) {
        SnapshotRecord snapshot = install.record;
        ReplicaKey key = install.replica.key();
        InitialState last = install.replica.raft().restart();
        WriteBatch.RecordWrite recordWrite =
                new WriteBatch.RecordWrite(RecordKeys.snapshotKey(key.groupId()), RecordCodec.encode(snapshot));
        WaitingLog waiting = install.replica.waitingLog();
        if (waiting != null && !install.replica.raft().lacks(snapshot.index(), snapshot.term())) {
            LogSize kept = waiting.size();
            writes.add(recordWrite);
            writes.whenDurable(() -> onReplaced(install, last.withAppliedIndex(snapshot.index()), kept));
            return;
        }
        HardState known = last.hardState();
        HardState hardState = snapshot.term() > known.term()
                ? new HardState(snapshot.term(), 0, snapshot.index())
                : new HardState(known.term(), known.vote(), snapshot.index());
        long writeId = last.lastWriteId() + 1;
        List<MembershipEntry> memberships = List.of(Objects.requireNonNull(install.membership));
        writes.add(new LogWrite(
                key,
                snapshot.groupUid(),
                writeId,
                hardState,
                snapshot.index(),
                List.of(),
                0,
                new LogStart(snapshot.index(), snapshot.term())));
        services.save(
                key.groupId(), new StoredRecord.MembershipsRecord(key.groupId(), snapshot.groupUid(), memberships));
        writes.add(recordWrite);
        TermRuns terms = new TermRuns(snapshot.index(), snapshot.term());
        InitialState next = new InitialState(hardState, terms, writeId, memberships, snapshot.index());
        writes.whenDurable(() -> onReplaced(install, next, null));
    }

    private void onReplaced(Install install, InitialState next, @Nullable LogSize keptLog) {
        ReplicaHandle handle = install.replica.handle();
        SnapshotRecord before = handle.snapshot();
        handle.publishSnapshot(install.record);
        if (before != null && before.hasFile()) {
            snapshotScheduler.delete(before.name());
        }
        Control.Stop stop = install.stop;
        if (stop != null) {
            remove(install.record.groupId());
            services.runCallback(() -> stop.done().complete(next));
            return;
        }
        if (byGroup.get(install.record.groupId()) != install) {
            return; // the host was disabled during the write
        }
        install.next = next;
        temporaryReplicas.start(handle, next, statusText(install.record), keptLog);
        recover(install, next);
    }

    private void recover(Install install, InitialState next) {
        install.refused =
                !threads.recoveries.offer(new Recovery(install.replica.handle(), next, events, new SnapshotMeter()));
    }

    /** Restores a state machine from the snapshot. */
    private record Recovery(ReplicaHandle handle, InitialState next, GroupEvents events, SnapshotMeter meter)
            implements GroupWork {
        @Override
        public void run() {
            handle.publishSnapshotMeter(meter);
            events.onInstalling(handle, next, meter);
        }

        @Override
        public void abandon(FlotillaException cause) {
            // no caller waits, and the next start restores again
        }
    }

    /** Schedules a retry after a failed restore. */
    public void onNotRecovered(Control.NotRecovered order, long nowNs) {
        Install install = byGroup.get(order.handle().key().groupId());
        if (install != null && install.replica.handle() == order.handle()) {
            FailedRestore failed = Objects.requireNonNullElseGet(install.failed, FailedRestore::new);
            failed.onFailed(order.damaged(), nowNs);
            install.failed = failed;
            Replica temporary = groups.find(order.handle().key().groupId());
            if (temporary != null) {
                temporary.offers().setFailedRestore(failed);
                temporary.overrideStatus(new Symptom(
                        ProblemKind.RESTORE_FAILED,
                        statusText(install.record) + "; retrying after a failure: " + order.reason()));
            }
        }
    }

    /** Called when the old state machine is released, so its successor can be created. */
    public void onReleased(ReplicaHandle handle) {
        Install install = byGroup.get(handle.key().groupId());
        if (install != null && install.next != null && install.replica.handle() == handle) {
            recover(install, install.next);
        }
    }

    /** Retries the restores that are due, unless another snapshot is being fetched for the group. */
    public void runHousekeeping(long nowNs, LongPredicate isFetching) {
        for (Install install : byGroup.values()) {
            InitialState next = install.next;
            FailedRestore failed = install.failed;
            Replica temporary = groups.find(install.record.groupId());
            if (failed != null && temporary != null && temporary.isActive()) {
                temporary.offers().askIfDamaged();
            }
            if (next != null && install.refused) {
                recover(install, next);
            } else if (next != null
                    && failed != null
                    && failed.isRetryDue(nowNs)
                    && !isFetching.test(install.record.groupId())) {
                failed.onRetry();
                recover(install, next);
            }
        }
    }

    /** Ends the install after a successful restore. Returns the temporary replica; null if there is none. */
    public @Nullable Replica finishInstall(long groupId) {
        Install install = remove(groupId);
        return install == null ? null : groups.remove(groupId);
    }

    /** If the new log is being written, defers {@code stop} until the log is durable and returns true. */
    public boolean deferStop(Control.Stop stop) {
        Install install = byGroup.get(stop.groupId());
        if (install == null || !install.writing || install.next != null) {
            return false;
        }
        install.stop = stop;
        return true;
    }

    /**
     * Cancels the install. Returns the original or the temporary replica, for the caller to stop; null if there is
     * none.
     */
    public @Nullable Replica cancel(long groupId) {
        Install install = Objects.requireNonNull(remove(groupId));
        if (install.next != null) {
            return groups.remove(groupId);
        }
        snapshotScheduler.delete(install.record.name());
        return install.replica;
    }

    /** Called when the log store has failed, so no install will finish. */
    public void onFenced(String reason) {
        byGroup.values().forEach(install -> {
            install.replica.handle().publishFailure(reason);
            starting.setInstalling(install.record.groupId(), false);
            Control.Stop stop = install.stop;
            if (stop != null) {
                services.runCallback(() -> stop.done().complete(null));
            }
        });
        byGroup.clear();
    }
}
