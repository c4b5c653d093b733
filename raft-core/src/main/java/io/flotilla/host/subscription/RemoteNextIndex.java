package io.flotilla.host.subscription;

import io.flotilla.FlotillaException;
import io.flotilla.host.Futures;
import io.flotilla.request.CallerFuture;
import io.flotilla.request.Request;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Asks a group's leader for the next index, and retries across leader changes. One attempt runs at a time. */
final class RemoteNextIndex {
    /** Request: i64 group id, i64 timeout in nanoseconds. Response: i64 index. Big endian. */
    static final String SERVICE = "flotilla.log.next-index";

    private static final long FIRST_ATTEMPT_NS = 2_000_000_000L;
    private static final long PAUSE_NS = 50_000_000L;

    private final SubscriptionContext host;
    private final long groupId;
    private final long deadlineNs;
    private final CompletableFuture<Long> result = new CallerFuture<>();
    /** Limits an attempt, because a partitioned leader never answers. Doubled after each timeout. */
    private long attemptNs = FIRST_ATTEMPT_NS;

    RemoteNextIndex(SubscriptionContext host, long groupId, Duration timeout) {
        this.host = host;
        this.groupId = groupId;
        this.deadlineNs = host.engine().clock().nanoTime() + Request.timeoutNs(timeout);
    }

    CompletableFuture<Long> start() {
        findLeader();
        return result;
    }

    /** The lookup retries by itself, so its failure is final. It also reports that this host is closed or disabled. */
    private void findLeader() {
        var unused = host.calls()
                .findLeader(groupId, Duration.ofNanos(remainingNs()))
                .whenComplete((leader, cause) -> {
                    if (cause == null) {
                        ask(leader.hostId());
                    } else {
                        result.completeExceptionally(Futures.toFlotillaException(cause));
                    }
                });
    }

    private void ask(String leader) {
        long timeoutNs = Math.min(attemptNs, remainingNs());
        byte[] request = ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(groupId)
                .putLong(timeoutNs)
                .array();
        var unused = host.call(leader, SERVICE, request, Duration.ofNanos(timeoutNs))
                .thenApply(response -> ByteBuffer.wrap(response).getLong())
                .whenComplete((index, cause) -> {
                    if (cause == null) {
                        result.complete(index);
                    } else {
                        onFailure(Futures.toFlotillaException(cause));
                    }
                });
    }

    private void onFailure(FlotillaException failure) {
        boolean timedOut = failure instanceof FlotillaException.DeadlineExceeded;
        boolean retryable = timedOut
                || failure instanceof FlotillaException.NoLeader
                || failure instanceof FlotillaException.Stopped
                || failure instanceof FlotillaException.Unavailable;
        if (!retryable || result.isDone() || remainingNs() <= PAUSE_NS) {
            result.completeExceptionally(failure);
            return;
        }
        attemptNs = timedOut ? Math.min(2 * attemptNs, remainingNs()) : attemptNs;
        host.requests().delay(groupId, PAUSE_NS, (nothing, refusal) -> findLeader());
    }

    private long remainingNs() {
        return deadlineNs - host.engine().clock().nanoTime();
    }
}
