package io.flotilla.example.kv.security;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.example.kv.api.AccessRevokedException;
import io.flotilla.example.kv.api.Role;
import io.flotilla.example.kv.api.Watch;
import io.flotilla.example.kv.server.ConnectionLimit;
import io.flotilla.example.kv.server.TimeoutHandler;
import io.flotilla.example.kv.server.WriteProgress;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Ties the watch of one request, if it opens one, to its connection. The watch ends when the connection closes, the
 * caller's credentials are revoked or the server stops. Meanwhile the connection counts as a watcher, and not against
 * the connection limit. Owned by the connection's event loop.
 */
@SuppressWarnings("FutureReturnValueIgnored") // closing a connection needs no result
public final class WatchGuard implements Consumer<Watch> {
    private static final long CHECK_MS = 1_000;

    private final Channel channel;
    private final AccessControl access;
    private final @Nullable String authorization;
    private @Nullable Watch watch;
    private Runnable cleanUp = () -> {};

    /** @param authorization the request's HTTP header, or null */
    public WatchGuard(Channel channel, AccessControl access, @Nullable String authorization) {
        this.channel = channel;
        this.access = access;
        this.authorization = authorization;
    }

    /** Takes ownership of the request's watch. */
    @Override
    public void accept(Watch opened) {
        watch = opened;
        Runnable endExemption = ConnectionLimit.exempt(channel);
        Future<?> checks = channel.eventLoop()
                .scheduleWithFixedDelay(() -> check(opened), CHECK_MS, CHECK_MS, TimeUnit.MILLISECONDS);
        ChannelFutureListener onClose = closed -> release();
        cleanUp = () -> {
            checks.cancel(false);
            channel.closeFuture().removeListener(onClose);
            endExemption.run();
        };
        channel.closeFuture().addListener(onClose);
        opened.evicted(new WriteProgress(channel)::stalledSamples).thenRun(channel::close);
    }

    private void check(Watch opened) {
        TimeoutHandler timeouts = channel.pipeline().get(TimeoutHandler.class);
        if (isRevoked()) {
            opened.fail(new AccessRevokedException());
        } else if (timeouts != null && timeouts.closesAfterNextResponse()) {
            opened.fail(
                    new FlotillaException.Stopped(Outcome.NOT_APPLIED, "the node is stopping; resume on another node"));
        }
    }

    public boolean isRevoked() {
        return !access.identify(authorization, channel).role().includes(Role.READ);
    }

    /** The request's watch; null if it has none, or it was released. */
    public @Nullable Watch watch() {
        return watch;
    }

    /** Closes the watch. Call when the response has been written. Idempotent. */
    public void release() {
        if (watch != null) {
            watch.close();
            watch = null;
            cleanUp.run();
        }
    }
}
