package io.flotilla.host.subscription;

import io.flotilla.FlotillaException;
import io.flotilla.Groups;
import io.flotilla.HostCalls;
import io.flotilla.codec.Handshake;
import io.flotilla.engine.Engine;
import io.flotilla.host.calls.GroupCalls;
import io.flotilla.host.calls.RequestIntake;
import io.flotilla.host.replicas.ReplicaRegistry;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** The parts of a host that its subscriptions share. */
record SubscriptionContext(
        Engine engine,
        ReplicaRegistry replicas,
        RequestIntake requests,
        GroupCalls calls,
        HostCalls hostCalls,
        Groups groups,
        FetchLoop loop,
        LogServer server,
        FetchBudget budget,
        SubscriberThreads threads) {
    String hostId() {
        return engine.identity().hostId();
    }

    /** Makes a host call. Fails with {@code Unsupported} if that host's release has no subscriptions. */
    CompletableFuture<byte[]> call(String host, String service, byte[] request, Duration timeout) {
        if (engine.incarnations().lacksFeature(host, Handshake.SUBSCRIPTIONS)) {
            return CompletableFuture.failedFuture(new FlotillaException.Unsupported(
                    "host " + host + " runs a release without subscriptions; upgrade it first"));
        }
        return hostCalls.call(host, service, request, timeout);
    }
}
