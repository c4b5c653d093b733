package io.flotilla.engine.snapshot;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.codec.RecordCodec;
import io.flotilla.codec.StoredRecord.SnapshotRecord;
import io.flotilla.engine.identity.RecordKeys;
import io.flotilla.engine.log.PendingWrites;
import io.flotilla.engine.routing.RequestRouter;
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
import io.flotilla.replica.GroupWork;
import io.flotilla.replica.Replica;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.replica.ReplicaServices;
import io.flotilla.snapshot.SnapshotHeader;
import io.flotilla.snapshot.SnapshotMeter;
import io.flotilla.spi.WriteBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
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
 */
public final class SnapshotInstaller {
    /** The pause after a failed restore; doubled each time. */
    private static final long RETRY_NS = 5_000_000_000L;

    private static final int MAX_DOUBLINGS = 6;

    /** Starts the temporary replica. */
    @FunctionalInterface
    public interface TemporaryReplicas {
        void start(ReplicaHandle handle, InitialState from, String text);
    }

    private static final class Install {
        final Replica replica;
        final SnapshotHeader header;
        final SnapshotRecord record;
        boolean writing;
        /** The state of the log after the snapshot; null until that state is durable. */
        @Nullable
        InitialState next;

        Control.@Nullable Stop stop;
        int failures;
        /** When the restore is retried. Valid while {@link #failed} is set. */
        long retryAtNs;

        boolean failed;

        Install(Replica replica, SnapshotHeader header, SnapshotRecord record) {
            this.replica = replica;
            this.header = header;
            this.record = record;
        }

        String statusText() {
            return "installing a snapshot up to index " + record.index();
        }
    }

    private final SnapshotResources transfers;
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
            SnapshotResources transfers,
            GroupEvents events,
            ActiveReplicas groups,
            StartingReplicas starting,
            PendingWrites writes,
            ReplicaServices services,
            SnapshotScheduler snapshotScheduler,
            TemporaryReplicas temporaryReplicas,
            RequestRouter router) {
        this.transfers = transfers;
        this.events = events;
        this.groups = groups;
        this.writes = writes;
        this.services = services;
        this.snapshotScheduler = snapshotScheduler;
        this.temporaryReplicas = temporaryReplicas;
        this.router = router;
        this.starting = starting;
    }

    private @Nullable Install remove(long groupId) {
        starting.installing.remove(groupId);
        return byGroup.remove(groupId);
    }

    /** Starts to install a snapshot that was received completely. */
    void begin(Replica replica, SnapshotHeader header, SnapshotRecord record) {
        Install install = new Install(replica, header, record);
        groups.remove(record.groupId());
        byGroup.put(record.groupId(), install);
        starting.installing.add(record.groupId());
        replica.takeRepeatable().forEach(router::dispatch);
        replica.failPending(new FlotillaException.Unavailable(
                Outcome.UNKNOWN, replica.key() + " " + install.statusText() + "; try again", null));
        replica.handle().machine().stopSaving();
        replica.snapshots().supersede();
        replica.handle().publishRole("installing", install.statusText());
        onWorkEnded();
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

    /** Replaces the log with the snapshot in one batch. All earlier writes must be durable. */
    private void replaceLog(Install install) {
        SnapshotHeader header = install.header;
        ReplicaKey key = install.replica.key();
        InitialState last = install.replica.raft().restart();
        HardState known = last.hardState();
        HardState hardState = header.term() > known.term()
                ? new HardState(header.term(), 0, header.index())
                : new HardState(known.term(), known.vote(), header.index());
        long writeId = last.lastWriteId() + 1;
        List<MembershipEntry> memberships = List.of(header.membership());
        writes.add(new LogWrite(
                key,
                header.groupUid(),
                writeId,
                hardState,
                header.index(),
                List.of(),
                0,
                new LogStart(header.index(), header.term())));
        services.recordMemberships(key.groupId(), header.groupUid(), memberships);
        writes.add(
                new WriteBatch.RecordWrite(RecordKeys.snapshotKey(key.groupId()), RecordCodec.encode(install.record)));
        TermRuns terms = new TermRuns(header.index(), header.term());
        InitialState next = new InitialState(hardState, terms, writeId, memberships, header.index());
        writes.whenDurable(() -> onReplaced(install, next));
    }

    private void onReplaced(Install install, InitialState next) {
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
        install.next = next;
        temporaryReplicas.start(handle, next, install.statusText());
        recover(install, next);
    }

    private void recover(Install install, InitialState next) {
        install.failed =
                !transfers.submitRecovery(new Recovery(install.replica.handle(), next, events, new SnapshotMeter()));
    }

    /** Restores a state machine from the snapshot. */
    private record Recovery(ReplicaHandle handle, InitialState next, GroupEvents events, SnapshotMeter meter)
            implements GroupWork {
        @Override
        public void run() {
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
            install.failed = true;
            install.retryAtNs = nowNs + (RETRY_NS << Math.min(install.failures, MAX_DOUBLINGS));
            install.failures++;
            Replica temporary = groups.find(order.handle().key().groupId());
            if (temporary != null) {
                temporary.overrideStatus(install.statusText() + "; retrying after a failure: " + order.reason());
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

    /** Retries the restores that are due. */
    public void runHousekeeping(long nowNs) {
        for (Install install : byGroup.values()) {
            InitialState next = install.next;
            if (install.failed && next != null && nowNs - install.retryAtNs >= 0) {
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
            install.replica.handle().publishRole("failed", "failed: " + reason);
            Control.Stop stop = install.stop;
            if (stop != null) {
                services.runCallback(() -> stop.done().complete(null));
            }
        });
        byGroup.clear();
        starting.installing.clear();
    }
}
