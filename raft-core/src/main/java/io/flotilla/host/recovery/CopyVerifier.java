package io.flotilla.host.recovery;

import io.flotilla.FlotillaException;
import io.flotilla.config.Limits;
import io.flotilla.host.calls.HostService;
import io.flotilla.host.calls.ServiceCodec;
import io.flotilla.host.replicas.ReplicaCatalog;
import io.flotilla.model.Membership;
import io.flotilla.model.ReplicaKey;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.request.Futures;
import io.flotilla.request.SnapshotRequest;
import io.flotilla.statemachine.StateMachineKind;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Has another voter verify its state before a replica's state on disk is given up, which might otherwise be the only
 * readable copy of some keys. A verification is a snapshot, and can take long, so callers poll. Thread safe.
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

    /** Whether deleting that replica needs a verified copy. A state in memory has no damage that could stay hidden. */
    boolean isNeededFor(ReplicaKey key) {
        ReplicaCatalog.Entry entry = host.lifecycle().slots.recorded(key.groupId());
        return entry != null
                && !entry.isWitness()
                && (entry.group.kindCode() == StateMachineKind.ON_DISK.code() || host.isDamaged(key.groupId()));
    }

    /**
     * Whether another voter has just verified its state. Never fails.
     *
     * @param ifAllAreOlder the result if no voter that answers runs a release that can verify
     */
    CompletableFuture<Boolean> askOthers(ReplicaKey key, Membership membership, boolean ifAllAreOlder) {
        List<CompletableFuture<Boolean>> answers = membership.voters().entrySet().stream()
                .filter(voter -> voter.getKey() != key.replicaId())
                .map(voter -> host.hostCalls()
                        .call(
                                voter.getValue(),
                                SERVICE,
                                new ReplicaKey(key.groupId(), voter.getKey()),
                                host.requests().attemptTimeout()))
                .toList();
        return Futures.allSettled(answers).thenApply(done -> {
            List<Boolean> given = answers.stream()
                    .filter(answer -> !answer.isCompletedExceptionally())
                    .map(CompletableFuture::join)
                    .toList();
            return given.isEmpty()
                    ? ifAllAreOlder && answers.stream().anyMatch(CopyVerifier::isUnsupported)
                    : given.contains(true);
        });
    }

    private static boolean isUnsupported(CompletableFuture<Boolean> answer) {
        return answer.exceptionally(
                        cause -> Futures.toFlotillaException(cause) instanceof FlotillaException.Unsupported)
                .join();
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
