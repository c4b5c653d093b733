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
    /**
     * The timeout is long, because an overloaded node answers late. Each poll sends a new ping, so that node's answers
     * still arrive steadily.
     */
    static final Duration PING_TIMEOUT = Duration.ofSeconds(10);

    private static final long FAILING_NS = 2_000_000_000L;

    /**
     * A node that was responding promptly is unreachable after this long without a response. That is longer than an
     * election takes.
     */
    private static final long UNREACHABLE_NS = 4_000_000_000L;

    /**
     * Pings queue behind writes, so under overload a round trip can grow by seconds from one ping to the next. The
     * allowed wait therefore grows by this multiple of the slowest recent round trip, up to
     * {@link #MAX_UNREACHABLE_NS}.
     */
    private static final int ROUND_TRIPS = 4;

    private static final long MAX_UNREACHABLE_NS = 15_000_000_000L;

    /** How long a slow round trip counts as recent. The first response after this time replaces it. */
    private static final long RECENT_NS = 10_000_000_000L;

    private record RoundTrip(long durationNs, long endNs) {
        RoundTrip slowerOrNewer(RoundTrip next) {
            return next.durationNs >= durationNs || next.endNs - endNs >= RECENT_NS ? next : this;
        }
    }

    private final Function<String, CompletableFuture<?>> ping;
    private final LongSupplier clockNs;

    /** For each node, when the first ping since its last answer was sent. */
    private final Map<String, Long> waitingSinceNs = new ConcurrentHashMap<>();

    private final Map<String, RoundTrip> slowest = new ConcurrentHashMap<>();

    Reachability(Function<String, CompletableFuture<?>> ping, LongSupplier clockNs) {
        this.ping = ping;
        this.clockNs = clockNs;
    }

    /** Pings the nodes, and drops the state of all others. Does not block. */
    void poll(Set<String> nodes) {
        waitingSinceNs.keySet().retainAll(nodes);
        slowest.keySet().retainAll(nodes);
        for (String node : nodes) {
            long sentNs = clockNs.getAsLong();
            waitingSinceNs.putIfAbsent(node, sentNs);
            var unused = ping.apply(node).whenComplete((answer, failure) -> {
                // A release without this call responds with an error, which also proves a round trip.
                if (failure == null || Failure.unwrap(failure) instanceof FlotillaException.Unsupported) {
                    long nowNs = clockNs.getAsLong();
                    slowest.merge(node, new RoundTrip(nowNs - sentNs, nowNs), RoundTrip::slowerOrNewer);
                    waitingSinceNs.remove(node);
                }
            });
        }
    }

    /** Whether the node may be about to become unreachable. */
    boolean isFailing(String node) {
        return isUnresponsiveFor(node, FAILING_NS);
    }

    boolean isUnreachable(String node) {
        RoundTrip recent = slowest.get(node);
        long extraNs = recent == null ? 0 : ROUND_TRIPS * recent.durationNs;
        return isUnresponsiveFor(node, Math.min(MAX_UNREACHABLE_NS, UNREACHABLE_NS + extraNs));
    }

    private boolean isUnresponsiveFor(String node, long ns) {
        Long sinceNs = waitingSinceNs.get(node);
        return sinceNs != null && clockNs.getAsLong() - sinceNs >= ns;
    }
}
