package io.flotilla.host.subscription;

import io.flotilla.FlotillaException;
import io.flotilla.LogPosition;
import io.flotilla.host.calls.HostService;
import io.flotilla.host.calls.RetryLoop;
import io.flotilla.host.calls.RetryRules;
import io.flotilla.host.calls.ServiceCodec;
import io.flotilla.request.Futures;
import java.time.Duration;

/** Asks a group's leader where its log ends, and retries across leader changes. */
final class RemoteLogEnd extends RetryLoop<LogPosition> {
    private static final ServiceCodec<Call> CALLS = new ServiceCodec<>(
            call -> ServiceCodec.longs(call.groupId, call.timeoutNs), in -> new Call(in.getLong(), in.getLong()));

    /** Request: i64 group id, i64 timeout in nanoseconds. Response: the bytes of a position. Big endian. */
    static final HostService<Call, LogPosition> SERVICE =
            new HostService<>("flotilla.log.end", CALLS, ServiceCodec.POSITION);

    record Call(long groupId, long timeoutNs) {}

    private final SubscriptionContext host;

    RemoteLogEnd(SubscriptionContext host, long groupId) {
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
        var unused = host.hostCalls()
                .call(leader, SERVICE, new Call(groupId, timeoutNs), Duration.ofNanos(timeoutNs))
                .whenComplete(this::onDone);
    }

    @Override
    protected boolean shouldRetry(FlotillaException failure) {
        return RetryRules.isTransient(failure);
    }
}
