package io.flotilla.host.recovery;

import io.flotilla.FlotillaException;
import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.codec.RecordCodec;
import io.flotilla.codec.StoredRecord.RemovedRecord;
import io.flotilla.engine.identity.HostIdentity;
import io.flotilla.engine.identity.RecordKeys;
import io.flotilla.model.MembershipEntry;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.request.Futures;
import io.flotilla.spi.WriteBatch;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a host unready while a placed group waits for a successor of the failed, damaged or stopped replica that the
 * host has deleted. Placement removes such a replica first, and may then add the same host again. Neither the host nor
 * a replica with only its invitation can tell that from a move, so the group's leader is asked. Thread safe.
 */
final class DeletedReplicas {
    private static final long FIRST_PAUSE_NS = 250_000_000L;
    /** Questions become rare, because each wakes the group's leader. */
    private static final long MAX_PAUSE_NS = 16 * FIRST_PAUSE_NS;

    private static final int QUESTIONS_PER_POLL = 64;

    /** The schedule belongs to the recovery thread. */
    private static final class Wait {
        final long replicaId;
        long askAtNs;
        long pauseNs = FIRST_PAUSE_NS;

        Wait(long replicaId, long nowNs) {
            this.replicaId = replicaId;
            this.askAtNs = nowNs;
        }
    }

    private final RecoveryContext host;
    private final AwaitedReplicas awaited;
    private final Runnable wake;
    /** By group id. Changed under the lock, which keeps the records in the same order. */
    private final Map<Long, Wait> waits = new ConcurrentSkipListMap<>();

    DeletedReplicas(RecoveryContext host, AwaitedReplicas awaited, Map<String, byte[]> records, Runnable wake) {
        this.host = host;
        this.awaited = awaited;
        this.wake = wake;
        records.forEach((key, bytes) -> {
            if (RecordKeys.isAwaitedKey(key)) {
                RemovedRecord deleted = HostIdentity.decode(key, bytes, RemovedRecord.class);
                waits.put(deleted.groupId(), new Wait(deleted.replicaId(), host.nowNs()));
            }
        });
    }

    /** Called when a replica that did not work is deleted. */
    void onDeleted(RemovedRecord replica) {
        long groupId = replica.groupId();
        if (!host.copies().isPlaced(groupId) || host.destroyedGroups().contains(groupId)) {
            return;
        }
        synchronized (this) {
            waits.put(groupId, new Wait(replica.replicaId(), host.nowNs()));
            save(groupId, RecordCodec.encode(replica));
        }
        wake.run();
    }

    boolean isEmpty() {
        return waits.isEmpty();
    }

    /** Why the host is not ready, apart from the groups that a rebuild reports; null if no group waits. */
    @Nullable
    Problem problem(List<Long> rebuilding) {
        List<Long> groups = waits.entrySet().stream()
                .filter(wait -> !rebuilding.contains(wait.getKey()) && !isOver(wait.getKey(), wait.getValue()))
                .map(Map.Entry::getKey)
                .toList();
        return groups.isEmpty()
                ? null
                : Problem.ofGroup(
                        ProblemKind.REPLICAS_LOST,
                        groups.get(0),
                        groups.size() + " groups, such as group " + groups.get(0)
                                + ", lack a voter until the replicas that this host has deleted are replaced; stop no other host"
                                + awaited.remedy());
    }

    /** Whether the group is destroyed, or a successor votes. */
    private boolean isOver(long groupId, Wait wait) {
        ReplicaHandle handle = host.replicas().member(groupId);
        MembershipEntry committed = handle == null ? null : handle.committedMembership();
        return host.destroyedGroups().contains(groupId)
                || (handle != null
                        && committed != null
                        && handle.config().replicaId() != wait.replicaId
                        && committed
                                .membership()
                                .voters()
                                .containsKey(handle.config().replicaId()));
    }

    /** Asks the leaders that are due. Called on the recovery thread. */
    void poll() {
        long nowNs = host.nowNs();
        int questions = 0;
        for (Map.Entry<Long, Wait> each : waits.entrySet()) {
            long groupId = each.getKey();
            Wait wait = each.getValue();
            if (isOver(groupId, wait)) {
                end(groupId, wait);
            } else if (nowNs - wait.askAtNs >= 0 && questions++ < QUESTIONS_PER_POLL) {
                wait.pauseNs = Math.min(2 * wait.pauseNs, MAX_PAUSE_NS);
                wait.askAtNs = nowNs + wait.pauseNs;
                // A group is also unknown while its other members are down or starting.
                var unused = awaited.askLeader(groupId)
                        .exceptionallyCompose(
                                cause -> Futures.toFlotillaException(cause) instanceof FlotillaException.UnknownGroup
                                        ? awaited.mayExistElsewhere(groupId)
                                        : CompletableFuture.completedFuture(true))
                        .thenAccept(stillWaits -> {
                            if (!stillWaits) {
                                end(groupId, wait);
                            }
                        });
            }
        }
    }

    private synchronized void end(long groupId, Wait wait) {
        if (waits.remove(groupId, wait)) {
            save(groupId, null);
        }
    }

    private void save(long groupId, byte @Nullable [] record) {
        var unused =
                host.workers().saveRecord(groupId, new WriteBatch.RecordWrite(RecordKeys.awaitedKey(groupId), record));
    }
}
