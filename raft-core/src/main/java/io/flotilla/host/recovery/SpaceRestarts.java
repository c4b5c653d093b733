package io.flotilla.host.recovery;

import io.flotilla.replica.ReplicaHandle;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;

/**
 * Restarts the replicas that a full state disk or a failed shared store has stopped, or has kept from starting, once
 * that disk has room and that store takes writes. Owned by the recovery thread.
 */
final class SpaceRestarts {
    /** Longer than the period of the disk's measurements, so that the first restart does not rely on an old one. */
    private static final long FIRST_PAUSE_NS = 1_500_000_000L;

    /** A disk can refuse writes although it reports free space, for example when it has no inodes. */
    private static final long MAX_PAUSE_NS = 60_000_000_000L;

    private final RecoveryContext host;
    private final Set<Long> waiting = new ConcurrentSkipListSet<>();
    /** When a state disk was last seen to be low. */
    private volatile long lowNs;

    private long pauseNs = FIRST_PAUSE_NS;
    private boolean anyWaited;
    private long restartedNs;
    private long dueNs;

    SpaceRestarts(RecoveryContext host) {
        this.host = host;
        this.restartedNs = host.nowNs() - 2 * MAX_PAUSE_NS;
        this.lowNs = restartedNs;
    }

    /** Call periodically, with the groups whose replica has failed and is not being rebuilt. */
    void poll(Set<Long> failed) {
        long nowNs = host.nowNs();
        if (host.snapshots().space().isStateDiskLow()) {
            lowNs = nowNs;
        }
        waiting.removeIf(this::hasEnded);
        failed.stream().filter(this::lacksSpace).forEach(waiting::add);
        Set<Long> ready = new TreeSet<>(waiting);
        ready.retainAll(failed);
        if (!anyWaited) {
            pauseNs = nowNs - restartedNs > 2 * MAX_PAUSE_NS ? FIRST_PAUSE_NS : pauseNs;
            dueNs = nowNs + pauseNs;
        }
        anyWaited = !ready.isEmpty();
        ready.removeIf(groupId -> nowNs - dueNs < 0 || !hasRoom(groupId));
        if (!ready.isEmpty() && host.lifecycle().restarts.reopen(ready)) {
            restartedNs = nowNs;
            pauseNs = Math.min(2 * pauseNs, MAX_PAUSE_NS);
            dueNs = nowNs + pauseNs;
        }
    }

    /** Whether the replica's disk has just got room, so that its restart is due. Thread safe. */
    boolean isAboutToRestart(long groupId) {
        return waiting.contains(groupId)
                && !host.snapshots().space().isStateDiskLow()
                && host.nowNs() - lowNs < 2 * MAX_PAUSE_NS;
    }

    /** A replica keeps waiting through its failed restarts, until it runs or is deleted. */
    private boolean hasEnded(long groupId) {
        ReplicaHandle handle = host.replicas().member(groupId);
        return handle == null ? host.lifecycle().slots.recorded(groupId) == null : !handle.hasFailedForSpace();
    }

    /** A start reports a full disk in many ways, so each one that fails without room counts. */
    private boolean lacksSpace(long groupId) {
        ReplicaHandle handle = host.replicas().member(groupId);
        return handle == null ? !hasRoom(groupId) : handle.hasFailedForSpace();
    }

    private boolean hasRoom(long groupId) {
        var entry = host.lifecycle().slots.recorded(groupId);
        var directory = entry == null ? null : host.lifecycle().directories.find(entry.key());
        return directory == null
                || (directory.storeRefusal() == null && host.snapshots().space().hasRoomToOpen(directory.path()));
    }
}
