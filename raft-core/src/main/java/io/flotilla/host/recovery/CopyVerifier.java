package io.flotilla.host.recovery;

import io.flotilla.LeaderInfo;
import io.flotilla.config.Limits;
import io.flotilla.host.calls.HostService;
import io.flotilla.host.calls.ServiceCodec;
import io.flotilla.model.ReplicaKey;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.request.SnapshotRequest;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Has a group's leader verify its state before a damaged replica is given up. Otherwise the damaged replica might hold
 * the only readable copy of some keys. A verification is a snapshot, and can take long, so callers poll. Thread safe.
 */
final class CopyVerifier {
    /** Answers whether that replica has just verified its state, and begins to do so if need be. */
    private static final HostService<ReplicaKey, Boolean> SERVICE =
            new HostService<>("flotilla.member.verify", ServiceCodec.REPLICA, ServiceCodec.BOOLEAN);

    /** For how long a result answers further calls. */
    private static final long RESULT_NS = 60_000_000_000L;

    private record Result(boolean sound, long endedNs) {}

    private final RecoveryContext host;
    /** Guarded by {@code this}. */
    private final Map<ReplicaKey, CompletableFuture<Result>> results = new LinkedHashMap<>();

    CopyVerifier(RecoveryContext host) {
        this.host = host;
        host.hostCalls().register(SERVICE, key -> CompletableFuture.completedFuture(isVerified(key)));
    }

    /** Whether the leader of that replica is another one, and has just verified its state. */
    CompletableFuture<Boolean> askLeader(ReplicaHandle damaged) {
        LeaderInfo leader = damaged.leader();
        if (leader.hostId().isEmpty() || leader.replicaId() == damaged.config().replicaId()) {
            return CompletableFuture.completedFuture(false);
        }
        return host.hostCalls()
                .call(
                        leader.hostId(),
                        SERVICE,
                        new ReplicaKey(leader.groupId(), leader.replicaId()),
                        host.requests().attemptTimeout());
    }

    private synchronized boolean isVerified(ReplicaKey key) {
        results.values().removeIf(result -> result.isDone() && host.nowNs() - result.join().endedNs > RESULT_NS);
        ReplicaHandle handle = host.replicas().member(key.groupId());
        if (handle == null || !handle.key().equals(key) || handle.isWitness() || handle.isDamaged()) {
            return false;
        }
        CompletableFuture<Result> result = results.computeIfAbsent(key, this::verify);
        return result.isDone() && result.join().sound;
    }

    private CompletableFuture<Result> verify(ReplicaKey key) {
        return host.requests()
                .submit(new SnapshotRequest(key.groupId(), Limits.MAX_TIMEOUT.toNanos(), false))
                .handle((snapshot, failure) -> new Result(failure == null, host.nowNs()));
    }
}
