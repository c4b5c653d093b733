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

    /** Long, because an overloaded node answers late. Each poll sends a ping, so its answers still arrive steadily. */
    static final Duration PING_TIMEOUT = Duration.ofSeconds(10);

    private static final long FAILING_NS = 2_000_000_000L;

    /** A node is unreachable once no answer has arrived for this long, which is longer than an election takes. */
    private static final long SILENCE_NS = 4_000_000_000L;

    private final Function<String, CompletableFuture<?>> ping;
    private final LongSupplier clockNs;

    /** For each node, when the first ping since its last answer was sent. */
    private final Map<String, Long> waitingSinceNs = new ConcurrentHashMap<>();

    Reachability(Function<String, CompletableFuture<?>> ping, LongSupplier clockNs) {
        this.ping = ping;
        this.clockNs = clockNs;
    }

    /** Pings the nodes, and forgets all others. Does not block. */
    void poll(Set<String> nodes) {
        waitingSinceNs.keySet().retainAll(nodes);
        for (String node : nodes) {
            waitingSinceNs.putIfAbsent(node, clockNs.getAsLong());
            var unused = ping.apply(node).whenComplete((answer, failure) -> {
                if (failure == null || Failure.unwrap(failure) instanceof FlotillaException.Unsupported) {
                    waitingSinceNs.remove(node);
                }
            });
        }
    }

    /** Whether the node may be about to become unreachable. */
    boolean isFailing(String node) {
        return isSilentFor(node, FAILING_NS);
    }

    boolean isUnreachable(String node) {
        return isSilentFor(node, SILENCE_NS);
    }

    private boolean isSilentFor(String node, long ns) {
        Long sinceNs = waitingSinceNs.get(node);
        return sinceNs != null && clockNs.getAsLong() - sinceNs >= ns;
    }
}
