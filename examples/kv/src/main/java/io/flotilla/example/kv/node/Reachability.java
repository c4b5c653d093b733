package io.flotilla.example.kv.node;

import io.flotilla.FlotillaException;
import io.flotilla.example.kv.api.Failure;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Finds the nodes that do not answer this one. A node that receives heartbeats but cannot send still knows its leaders,
 * so only a round trip shows that its requests would time out. Pings wake no idle group. Thread safe.
 */
final class Reachability {
    /** A request without content. An earlier release answers that it lacks the service, which is a round trip too. */
    static final String PING = "kv.ping";

    static final Duration PING_TIMEOUT = Duration.ofSeconds(2);

    /** A node is unreachable once its pings have failed for this long, which is longer than an election takes. */
    private static final long SILENCE_NS = 3_000_000_000L;

    private final Function<String, CompletableFuture<?>> ping;
    private final LongSupplier clockNs;
    private final Set<String> inFlight = ConcurrentHashMap.newKeySet();

    /** For each node whose last ping failed, when the first of its consecutive failed pings was sent. */
    private final Map<String, Long> failingSinceNs = new ConcurrentHashMap<>();

    Reachability(Function<String, CompletableFuture<?>> ping, LongSupplier clockNs) {
        this.ping = ping;
        this.clockNs = clockNs;
    }

    /** Pings those of the nodes that have no ping in flight, and forgets all other nodes. Does not block. */
    void poll(Set<String> nodes) {
        failingSinceNs.keySet().retainAll(nodes);
        for (String node : nodes) {
            if (inFlight.add(node)) {
                long sentNs = clockNs.getAsLong();
                var unused = ping.apply(node).whenComplete((answer, failure) -> {
                    if (failure == null || Failure.unwrap(failure) instanceof FlotillaException.Unsupported) {
                        failingSinceNs.remove(node);
                    } else {
                        failingSinceNs.putIfAbsent(node, sentNs);
                    }
                    inFlight.remove(node);
                });
            }
        }
    }

    /** Whether the node's last ping failed. */
    boolean isFailing(String node) {
        return failingSinceNs.containsKey(node);
    }

    boolean isUnreachable(String node) {
        Long sinceNs = failingSinceNs.get(node);
        return sinceNs != null && clockNs.getAsLong() - sinceNs >= SILENCE_NS;
    }
}
