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
 *   1 The replica leaves {@link ActiveReplicas}, and its work on other threads finishes.
 *   2 One write batch replaces its log, memberships and snapshot record.
 *   3 A temporary replica (the caretaker) runs with the log after the snapshot and no state machine.
 *   4 The state machine finishes restoring the snapshot, and the replica resumes.
 * </pre>
 *
 * <p>The caretaker votes and accepts entries, which the group may need if other members fail. It never leads, applies
 * entries or takes snapshots. After a crash before step 2, the replica restarts from its old log. After a later crash,
 * the snapshot is restored again, regardless of the state machine's own data.
 */
public final class SnapshotInstaller {
    /** After a state machine has failed to recover; doubled each time. */
    private static final long RETRY_NS = 5_000_000_000L;

    private static final int MAX_DOUBLINGS = 6;

    /** How a replica begins that only takes care. */
    @FunctionalInterface
    public interface Caretakers {
        void start(ReplicaHandle handle, InitialState from, String words);
    }

    private static final class Install {
        final Replica replica;
        final SnapshotHeader header;
        final SnapshotRecord record;
        boolean writing;
        /** Where the log goes on, once that is durable. */
        @Nullable
        InitialState next;

        Control.@Nullable Stop stop;
        int failures;
        /** When the machine is to recover again; means nothing while {@link #failed} is false. */
        long retryAtNs;

        boolean failed;

        Install(Replica replica, SnapshotHeader header, SnapshotRecord record) {
            this.replica = replica;
            this.header = header;
            this.record = record;
        }

        String words() {
            return "installing a snapshot up to index " + record.index();
        }
    }

    private final SnapshotTransfers transfers;
    private final GroupEvents events;
    private final ActiveReplicas groups;
    private final StartingReplicas starting;
    private final PendingWrites writes;
    private final ReplicaServices services;
    private final SnapshotScheduler saves;
    private final Caretakers caretakers;
    private final RequestRouter router;
    private final TreeMap<Long, Install> byGroup = new TreeMap<>();

    public SnapshotInstaller(
            SnapshotTransfers transfers,
            GroupEvents events,
            ActiveReplicas groups,
            StartingReplicas starting,
            PendingWrites writes,
            ReplicaServices services,
            SnapshotScheduler saves,
            Caretakers caretakers,
            RequestRouter router) {
        this.transfers = transfers;
        this.events = events;
        this.groups = groups;
        this.writes = writes;
        this.services = services;
        this.saves = saves;
        this.caretakers = caretakers;
        this.router = router;
        this.starting = starting;
    }

    private @Nullable Install remove(long groupId) {
        starting.installing.remove(groupId);
        return byGroup.remove(groupId);
    }

    /** The snapshot is here, whole, and the replica lacks it. */
    void begin(Replica replica, SnapshotHeader header, SnapshotRecord record) {
        Install install = new Install(replica, header, record);
        groups.remove(record.groupId());
        byGroup.put(record.groupId(), install);
        starting.installing.add(record.groupId());
        replica.takeRepeatable().forEach(router::dispatch);
        replica.failPending(new FlotillaException.Unavailable(
                Outcome.UNKNOWN, replica.key() + " " + install.words() + "; try again", null));
        replica.handle().machine().stopSaving();
        replica.handle().publishRole("installing", install.words());
        onWorkEnded();
    }

    /** Work on another thread has ended, perhaps the last of a replica that waits for it. */
    public void onWorkEnded() {
        for (Install install : new ArrayList<>(byGroup.values())) {
            if (install.writing || install.replica.isBusy()) {
                continue;
            }
            if (install.replica.failure() == null) {
                install.writing = true;
                writes.afterAll(() -> replaceLog(install));
            } else { // its machine has failed at the last: it stays what it is, and visible
                remove(install.record.groupId());
                saves.delete(install.record.name());
                groups.add(install.replica);
            }
        }
    }

    /** What was there before is durable; now everything changes at once. */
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
        if (before != null) {
            saves.delete(before.name());
        }
        Control.Stop stop = install.stop;
        if (stop != null) {
            remove(install.record.groupId());
            services.settle(() -> stop.done().complete(next));
            return;
        }
        install.next = next;
        caretakers.start(handle, next, install.words());
        recover(install, next);
    }

    private void recover(Install install, InitialState next) {
        install.failed = !transfers.recover(new Recovery(install.replica.handle(), next, events));
    }

    /** A state machine makes itself from a snapshot. */
    private record Recovery(ReplicaHandle handle, InitialState next, GroupEvents events) implements GroupWork {
        @Override
        public void run() {
            events.onInstalling(handle, next);
        }

        @Override
        public void abandon(FlotillaException cause) {
            // nobody waits for it: the next start recovers again
        }
    }

    /** The state machine could not: it is tried again after a while. */
    public void onNotRecovered(Control.NotRecovered order, long nowNs) {
        Install install = byGroup.get(order.handle().key().groupId());
        if (install != null && install.replica.handle() == order.handle()) {
            install.failed = true;
            install.retryAtNs = nowNs + (RETRY_NS << Math.min(install.failures, MAX_DOUBLINGS));
            install.failures++;
            Replica caretaker = groups.find(order.handle().key().groupId());
            if (caretaker != null) {
                caretaker.note(install.words() + "; retrying after a failure: " + order.reason());
            }
        }
    }

    /** The old state machine is released, so its successor can be created. */
    public void onReleased(ReplicaHandle handle) {
        Install install = byGroup.get(handle.key().groupId());
        if (install != null && install.next != null && install.replica.handle() == handle) {
            recover(install, install.next);
        }
    }

    /** Tries again what is due. */
    public void runHousekeeping(long nowNs) {
        for (Install install : byGroup.values()) {
            InitialState next = install.next;
            if (install.failed && next != null && nowNs - install.retryAtNs >= 0) {
                recover(install, next);
            }
        }
    }

    /** The replica goes on, with a state machine that has recovered: the caretaker's log is its own. Null if there was none. */
    public @Nullable Replica end(long groupId) {
        Install install = remove(groupId);
        return install == null ? null : groups.remove(groupId);
    }

    /** True if the replica is just between two logs: {@code stop} is answered when the new one is durable. */
    public boolean answers(Control.Stop stop) {
        Install install = byGroup.get(stop.groupId());
        if (install == null || !install.writing || install.next != null) {
            return false;
        }
        install.stop = stop;
        return true;
    }

    /** Ends what is under way, because the replica is stopped. @return the replica or its caretaker, which is to be stopped as any other; null if that could not start */
    public @Nullable Replica cancel(long groupId) {
        Install install = Objects.requireNonNull(remove(groupId));
        if (install.next != null) {
            return groups.remove(groupId);
        }
        saves.delete(install.record.name());
        return install.replica;
    }

    /** No write will be durable any more. */
    public void onFenced(String reason) {
        byGroup.values().forEach(install -> {
            install.replica.handle().publishRole("failed", "failed: " + reason);
            Control.Stop stop = install.stop;
            if (stop != null) {
                services.settle(() -> stop.done().complete(null));
            }
        });
        byGroup.clear();
        starting.installing.clear();
    }
}
