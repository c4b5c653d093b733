package io.flotilla.host.recovery;

import io.flotilla.codec.HostMessage;
import io.flotilla.host.replicas.ReplicaCatalog;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.internal.Message;
import io.flotilla.raft.Repair;
import io.flotilla.replica.ReplicaHandle;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Watches the replicas that are quarantined or cannot open. They process no messages, so this class asks the peers
 * whether the group has removed them or was destroyed, and deletes them if so. It also tells placement which of them,
 * and of the damaged replicas, to replace, and restarts a replica that has waited for an upgrade that it no longer
 * needs, or for disk space. Thread safe.
 *
 * <p>Without a spare host, placement rebuilds such a replica in place, and the wait doubles each time. On a disk that
 * is low on space, it does that only for a damaged replica.
 */
public final class FailedReplicas {
    private static final Logger LOG = LoggerFactory.getLogger(FailedReplicas.class);
    private static final long FIRST_PAUSE_NS = 1_000_000_000L;
    /** Queries become rare, because each wakes the group's leader. A leader also announces a removal by itself. */
    private static final long MAX_PAUSE_NS = 64 * FIRST_PAUSE_NS;

    private static final int QUERIES_PER_POLL = 256;
    private static final int MAX_DOUBLINGS = 6;
    /** For how long an answer permits a replacement, unless a later one withdraws it. */
    private static final long VERIFIED_NS = 60_000_000_000L;

    private static final class Watch {
        final long sinceNs;
        /** Whether a rebuild waits for the removal, so that the replica is deleted even if it is only stopped. */
        volatile boolean rebuilding;
        /** The replica whose removal a peer has reported; 0 for none. */
        volatile long removedId;

        volatile long askAtNs;
        long pauseNs = FIRST_PAUSE_NS;
        /** Until when another voter's state counts as verified. */
        volatile long verifiedUntilNs;

        Watch(long nowNs) {
            sinceNs = nowNs;
            verifiedUntilNs = nowNs;
            askAtNs = nowNs + FIRST_PAUSE_NS;
        }
    }

    /** The last replica of a group that placement was told to replace, and how many came before it. */
    private record Replaced(long replicaId, int earlier) {}

    private final RecoveryContext host;
    private final CopyVerifier verifier;
    private final Runnable wake;
    private final SpaceRestarts spaceRestarts;
    private final NavigableMap<Long, Watch> watches = new ConcurrentSkipListMap<>();
    private final Map<Long, Replaced> replaced = new ConcurrentSkipListMap<>();

    FailedReplicas(RecoveryContext host, CopyVerifier verifier, Runnable wake) {
        this.verifier = verifier;
        this.host = host;
        this.wake = wake;
        this.spaceRestarts = new SpaceRestarts(host);
    }

    boolean isEmpty() {
        return watches.isEmpty();
    }

    /** Called when a replica has failed. The replicas of a disabled host are ignored, because it can delete nothing. */
    void watch(long groupId) {
        if (host.health().failure() == null && watches.putIfAbsent(groupId, new Watch(host.nowNs())) == null) {
            wake.run();
        }
    }

    /** Asks at once whether the replica that a rebuild replaces has been removed. */
    void expectRemoval(long groupId) {
        Watch watch = watches.computeIfAbsent(groupId, id -> new Watch(host.nowNs()));
        watch.rebuilding = true;
        watch.askAtNs = host.nowNs();
    }

    /** Handles a removal notice or an invitation for a group without an active replica. Called on a step worker. */
    public void onMessage(Message message) {
        long groupId = message.groupId();
        Watch watch = watches.get(groupId);
        ReplicaCatalog.Entry entry =
                watch == null ? null : host.lifecycle().slots.recorded(groupId);
        if (watch == null || entry == null || entry.group.groupUid() != message.groupUid()) {
            return;
        }
        long replicaId = entry.group.replicaId();
        ReplicaHandle handle = host.replicas().member(groupId);
        long term = handle == null ? entry.term() : handle.leader().term();
        if (message instanceof Message.Invite && message.to() > replicaId) {
            watch.askAtNs = host.nowNs();
        } else if (message instanceof Message.Removed
                && message.to() == replicaId
                && !Repair.separatesTerms(message.term(), term)) {
            // After a repair the replica is kept, because its log may hold entries that the group has lost.
            watch.removedId = replicaId;
            wake.run();
        }
    }

    /** Handles the destruction of a group without an active replica. Called on a step worker. */
    public void onDestroyed(HostMessage.Destroyed group) {
        Watch watch = watches.get(group.groupId());
        ReplicaCatalog.Entry entry =
                watch == null ? null : host.lifecycle().slots.recorded(group.groupId());
        if (watch != null
                && entry != null
                && (group.groupUid() == HostMessage.Destroyed.ANY_UID || group.groupUid() == entry.group.groupUid())) {
            host.destroyedGroups().add(group.groupId(), entry.group.groupUid());
            watch.removedId = entry.group.replicaId();
            wake.run();
        }
    }

    /** Sends the queries that are due, and deletes the removed replicas. Called on the recovery thread. */
    void poll() {
        long nowNs = host.nowNs();
        int queries = 0;
        Set<Long> failed = new TreeSet<>(watches.keySet());
        failed.removeIf(groupId -> isRebuilding(groupId) || !host.hasFailed(groupId));
        spaceRestarts.poll(failed);
        for (Map.Entry<Long, Watch> each : new TreeMap<>(watches).entrySet()) {
            long groupId = each.getKey();
            Watch watch = each.getValue();
            ReplicaCatalog.Entry entry = host.lifecycle().slots.recorded(groupId);
            ReplicaHandle handle = host.replicas().member(groupId);
            if (handle != null && handle.isOpenable() && !handle.status().hasFailed()) {
                if (host.lifecycle().restarts.reopen(List.of(groupId))) {
                    watches.remove(groupId);
                }
            } else if (entry == null
                    || host.health().failure() != null
                    || !(needsReplacement(groupId) || (watch.rebuilding && handle == null))) {
                watches.remove(groupId);
                if (entry != null && needsReplacement(groupId)) {
                    watch(groupId); // it has failed again since the check
                }
            } else if (watch.removedId == entry.group.replicaId()) {
                watch.removedId = 0;
                String line = entry.key() + " is not running and was removed from its group; deleting it";
                host.groupLog().info(LOG, entry.group.groupId(), line);
                var unused = host.lifecycle()
                        .slots
                        .deleteRemoved(entry.key()); // after a failure, the next query leads here again
            } else if (nowNs - watch.askAtNs >= 0
                    && (handle == null || host.hasFailed(groupId))
                    && queries++ < QUERIES_PER_POLL) {
                watch.pauseNs = Math.min(2 * watch.pauseNs, MAX_PAUSE_NS);
                watch.askAtNs = nowNs + watch.pauseNs;
                host.workers()
                        .broadcast(
                                new HostMessage.RemovalQuery(groupId, entry.group.groupUid(), entry.group.replicaId()));
            }
        }
    }

    /**
     * Whether placement should replace a replica, because it has been failed or damaged for {@code replaceAfter}. That
     * time doubles with each replacement of the group's replica on this host. A state on disk also waits until another
     * voter has verified its own state, which this call asks for.
     *
     * @param replaceAfter zero for never
     */
    public boolean isOverdue(ReplicaKey key, Duration replaceAfter) {
        Watch watch = watches.get(key.groupId());
        ReplicaCatalog.Entry entry = host.lifecycle().slots.recorded(key.groupId());
        if (replaceAfter.isZero()
                || watch == null
                || entry == null
                || !entry.key().equals(key)
                || !needsReplacement(key.groupId())
                || spaceRestarts.isAboutToRestart(key.groupId())
                || host.lifecycle().directories.isForeign(key)
                || !host.canDeleteState(entry)) {
            return false;
        }
        Replaced last = replaced.get(key.groupId());
        int earlier = last == null ? 0 : last.replicaId == key.replicaId() ? last.earlier : last.earlier + 1;
        if (host.nowNs() - watch.sinceNs < replaceAfter.toNanos() << Math.min(earlier, MAX_DOUBLINGS)) {
            return false;
        }
        if (verifier.isNeededFor(key) && !hasVerifiedCopy(key, watch)) {
            return false;
        }
        replaced.put(key.groupId(), new Replaced(key.replicaId(), earlier));
        return true;
    }

    private boolean isRebuilding(long groupId) {
        Watch watch = watches.get(groupId);
        return watch != null && watch.rebuilding;
    }

    private boolean needsReplacement(long groupId) {
        return host.hasFailed(groupId) || host.isDamaged(groupId);
    }

    private boolean hasVerifiedCopy(ReplicaKey key, Watch watch) {
        var unused = host.calls()
                .membershipOnLeader(key.groupId(), host.requests().attemptTimeout())
                .thenCompose(current -> verifier.askOthers(key, current.membership()))
                .thenAccept(verified -> watch.verifiedUntilNs = host.nowNs() + (verified ? VERIFIED_NS : 0));
        return host.nowNs() - watch.verifiedUntilNs < 0;
    }
}
