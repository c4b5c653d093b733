package io.flotilla.host.calls;

import io.flotilla.FlotillaException;
import io.flotilla.request.Futures;
import io.flotilla.request.ReadRequest;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A linearizable read that continues on the leader if its query has waited, and its local replica ends. */
final class LocalRead extends ReadRequest {
    private final GroupCalls calls;
    private final RequestPort requests;
    /** Set once the read is on the leader. The local replica may still fail it again. Guarded by this. */
    private boolean hasMoved;

    LocalRead(GroupCalls calls, RequestPort requests, long groupId, byte[] query, long index, long timeoutNs) {
        super(groupId, query, index, timeoutNs);
        this.calls = calls;
        this.requests = requests;
    }

    @Override
    public boolean completeExceptionally(Throwable cause) {
        if (!hasWaited() || isDone() || !(cause instanceof FlotillaException failure)) {
            return super.completeExceptionally(cause);
        }
        long leftNs = deadlineNs() - requests.nowNs();
        boolean moves = (RetryRules.isHostFailure(failure) || failure instanceof FlotillaException.UnknownGroup)
                && requests.refusal(leftNs) == null;
        synchronized (this) {
            if (hasMoved) {
                return false;
            }
            hasMoved = moves;
        }
        if (!moves) {
            return super.completeExceptionally(cause);
        }
        CompletableFuture<byte @Nullable []> call =
                calls.query(groupId(), (byte[]) query(), false, Duration.ofNanos(leftNs));
        var _ = whenComplete((_, _) -> call.cancel(false));
        var _ = call.whenComplete((answer, error) -> {
            if (error == null) {
                complete(answer);
            } else {
                super.completeExceptionally(Futures.toFlotillaException(error));
            }
        });
        return false;
    }
}
