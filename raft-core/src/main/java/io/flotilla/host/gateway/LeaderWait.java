package io.flotilla.host.gateway;

import io.flotilla.FlotillaException;
import io.flotilla.host.calls.RequestPort;
import io.flotilla.host.calls.RetryLoop;
import io.flotilla.host.calls.RetryRules;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A repeatable step of a client's request that waits for a leader. The engine keeps a request until its deadline, so
 * the wait is cut into attempts, and none starts after the connection has closed.
 */
final class LeaderWait<T extends @Nullable Object> extends RetryLoop<T> {
    private final ClientRequests.Reply reply;
    private final Function<Duration, CompletableFuture<T>> step;

    LeaderWait(
            RequestPort requests,
            long groupId,
            ClientRequests.Reply reply,
            Function<Duration, CompletableFuture<T>> step) {
        super(requests, groupId);
        this.reply = reply;
        this.step = step;
    }

    @Override
    protected void attempt(long timeoutNs, long nowNs) {
        var unused = CompletableFuture.completedFuture(Duration.ofNanos(timeoutNs))
                .thenCompose(step)
                .whenComplete(this::onDone);
    }

    @Override
    protected boolean shouldRetry(FlotillaException failure) {
        return reply.isAwaited() && RetryRules.isLeaderless(failure);
    }
}
