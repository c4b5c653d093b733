package io.flotilla.engine.log;

import io.flotilla.engine.identity.PeerIncarnations;
import io.flotilla.engine.worker.ActiveReplicas;
import io.flotilla.engine.worker.Timers;
import io.flotilla.model.internal.LocalInput;
import io.flotilla.raft.RaftNode;
import io.flotilla.raft.RoleKind;
import io.flotilla.replica.Replica;
import io.flotilla.snapshot.DiskSpace;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compacts the logs of one step worker's replicas. On-disk state machines sync, and entries that are both synced and
 * replicated to every member are discarded. Leaders announce the fully replicated index. They also do so for
 * in-memory state machines, whose replicas compact their own logs after a snapshot. Owned by the step worker.
 *
 * <p>A sync is not paced if it frees 1 MiB of log, if the log exceeds its budget, or if a state disk is within its
 * reserve.
 */
public final class Compaction {
    private static final Logger LOG = LoggerFactory.getLogger(Compaction.class);

    /**
     * On a full disk a sync fails every few seconds. The failure is logged again only after this long without a
     * failure.
     */
    private static final long LOG_AGAIN_NS = TimeUnit.MINUTES.toNanos(1);

    /** A leader announces the fully replicated index once its group has had no request for this long. */
    private static final long IDLE_NS = 1_000_000_000L;

    /**
     * In a busy group, the fully replicated index is announced only after it advances by this many entries. Smaller
     * advances are not worth the messages.
     */
    private static final long MIN_ENTRIES = 64;

    /** A sync that frees this much log is not paced. */
    private static final long URGENT_SYNC_BYTES = 1 << 20;

    private final DiskSpace space;
    private final ActiveReplicas groups;
    private final Timers timers;
    private final PeerIncarnations incarnations;
    private final SyncQueue syncs = new SyncQueue();

    /** When a sync last failed for lack of space. */
    private long fullNs;

    public Compaction(ActiveReplicas groups, Timers timers, PeerIncarnations incarnations, DiskSpace space) {
        this.space = space;
        this.incarnations = incarnations;
        this.groups = groups;
        this.timers = timers;
        this.fullNs = timers.protocolNowNs() - LOG_AGAIN_NS;
    }

    /** Compacts the logs of all awake replicas. */
    public void run() {
        for (int i = 0; i < groups.awakeCount(); i++) {
            Replica replica = groups.get(i);
            if (replica.failure() == null && !replica.isInstalling()) {
                announceMinMatch(replica, 1);
                compact(replica);
            }
        }
        syncNext();
    }

    /** Compacts the log of one replica during its maintenance. */
    public void maintain(Replica replica) {
        if (replica.isInstalling()) {
            return;
        }
        boolean due = groups.isCompactionDue();
        if (due && replica.raft().role() == RoleKind.LEADER) {
            groups.leaders().recordStores(replica, incarnations);
        }
        if (timers.protocolNowNs() - replica.sleep().sinceNs() >= IDLE_NS) {
            announceMinMatch(replica, 1);
        } else if (due) {
            announceMinMatch(replica, MIN_ENTRIES);
        }
        if (due) {
            compact(replica);
            syncNext();
        }
    }

    /** Compacts a log that the budget has chosen, after a snapshot or sync if the budget has asked for one. */
    void reclaim(Replica replica) {
        groups.touch(replica);
        announceMinMatch(replica, 1);
        if (replica.isOnDisk() && replica.snapshots().retained().awaitsCover()) {
            syncSoon(replica);
        }
        discardUnneeded(replica);
    }

    /** The replicas of a shared store need not take turns, because one flush serves all of them. */
    private void syncSoon(Replica replica) {
        if (sharesSyncs(replica)) {
            SyncQueue.tryStart(replica, groups);
        } else {
            syncs.addUrgent(replica);
        }
    }

    private static boolean sharesSyncs(Replica replica) {
        return replica.handle().machine().isInSharedStore();
    }

    /** Starts the next sync, unless one is in progress. Call about once a second, because a sync may hang. */
    public void syncNext() {
        syncs.startNext(groups, timers.protocolNowNs());
    }

    private void announceMinMatch(Replica replica, long minEntries) {
        RaftNode raft = replica.raft();
        if (raft.role() == RoleKind.LEADER && raft.lastIndex() - raft.matchedByAll() >= minEntries) {
            groups.input(replica, new LocalInput.MatchDue());
        }
    }

    private void compact(Replica replica) {
        if (replica.isOnDisk()) {
            // On a disk that is low, deletions must reach the files soon.
            if (replica.snapshots().unsyncedBytes() >= URGENT_SYNC_BYTES
                    || space.isStateDiskLow()
                    || (sharesSyncs(replica) && replica.snapshots().retained().isWorthASync())) {
                syncSoon(replica);
            } else {
                syncs.addPaced(replica);
            }
            discardUnneeded(replica);
        }
    }

    private void discardUnneeded(Replica replica) {
        long index = replica.compactableIndex();
        if (index >= replica.raft().firstIndex()) {
            groups.input(replica, new LocalInput.Compact(index));
        }
    }

    /** Called when a sync has finished. {@code problem} is set if it failed for lack of space. */
    public void onSynced(Replica replica, @Nullable String problem) {
        long nowNs = timers.protocolNowNs();
        if (problem != null) {
            if (nowNs - fullNs >= LOG_AGAIN_NS) {
                LOG.warn(
                        "{} state machine sync failed for lack of disk space; log compaction is delayed, possibly"
                                + " for other replicas too: {}",
                        replica.key(),
                        problem);
            }
            fullNs = nowNs;
        }
        if (groups.contains(replica) && replica.snapshots().retained().takeCovered()) {
            discardUnneeded(replica);
        } else if (problem == null
                && sharesSyncs(replica)
                && replica.snapshots().retained().awaitsCover()) {
            syncSoon(replica); // the first of two syncs may cover only an earlier state
        }
        syncs.onEnd(replica, groups, nowNs);
    }
}
