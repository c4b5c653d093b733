package io.flotilla.host.subscription;

import io.flotilla.FlotillaException;
import io.flotilla.host.calls.RetryLoop;
import io.flotilla.request.Futures;
import java.nio.ByteBuffer;
import java.time.Duration;

/** Asks a group's leader for the next index, and retries across leader changes. */
final class RemoteNextIndex extends RetryLoop<Long> {
    /** Request: i64 group id, i64 timeout in nanoseconds. Response: i64 index. Big endian. */
    static final String SERVICE = "flotilla.log.next-index";

    private final SubscriptionContext host;

    RemoteNextIndex(SubscriptionContext host, long groupId) {
        super(host.requests(), groupId);
        this.host = host;
    }

    /** The lookup retries by itself, so its failure is final. It also reports that this host is closed or disabled. */
    @Override
    protected void attempt(long timeoutNs, long nowNs) {
        var unused = host.calls()
                .findLeader(groupId, Duration.ofNanos(remainingNs()))
                .whenComplete((leader, cause) -> {
                    if (cause == null) {
                        ask(leader.hostId(), Math.min(timeoutNs, remainingNs()));
                    } else {
                        giveUp(Futures.toFlotillaException(cause));
                    }
                });
    }

    private void ask(String leader, long timeoutNs) {
        byte[] request = ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(groupId)
                .putLong(timeoutNs)
                .array();
        var unused = host.call(leader, SERVICE, request, Duration.ofNanos(timeoutNs))
                .thenApply(response -> ByteBuffer.wrap(response).getLong())
                .whenComplete(this::onDone);
    }

    @Override
    protected boolean shouldRetry(FlotillaException failure) {
        return failure instanceof FlotillaException.DeadlineExceeded
                || failure instanceof FlotillaException.NoLeader
                || failure instanceof FlotillaException.Stopped
                || failure instanceof FlotillaException.Unavailable;
    }
}
