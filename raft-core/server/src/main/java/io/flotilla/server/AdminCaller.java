package io.flotilla.server;

import io.flotilla.ClusterClient;
import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.server.AdminCall.Request;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;

/** Makes an {@link AdminCall}. It reaches a named server directly if it can, and otherwise through any other. */
final class AdminCaller {
    static final Duration ATTEMPT = Duration.ofSeconds(10);

    private static final Duration PROBE = Duration.ofMillis(1_500);
    private static final Duration PAUSE = Duration.ofMillis(250);
    /** A server that starts accepts calls shortly before it has registered its services. */
    private static final Duration STARTING = Duration.ofSeconds(5);

    private static final long PROBE_AGAIN_NS = 30_000_000_000L;

    private record Probe(CompletableFuture<Boolean> direct, long atNs) {}

    private final ClusterClient client;
    private final Map<String, Probe> probes = new ConcurrentHashMap<>();

    AdminCaller(ClusterClient client) {
        this.client = client;
    }

    <R> CompletableFuture<R> onAny(AdminCall<R> call, Request request, Duration timeout) {
        return client.call(call.name(), Json.encode(request.to("", timeout)), timeout)
                .thenCompose(first -> decode(call, first, timeout));
    }

    <R> CompletableFuture<R> on(String server, AdminCall<R> call, Request request, Duration timeout) {
        byte[] bytes = Json.encode(request.to(server, timeout));
        return isDirect(server)
                .thenCompose(direct -> direct
                        ? client.call(server, call.name(), bytes, timeout)
                        : client.call(call.name(), bytes, timeout))
                .whenComplete((answer, failure) -> {
                    if (failure != null) {
                        probes.remove(server);
                    }
                })
                .thenCompose(first -> decode(call, first, timeout));
    }

    private <R> CompletableFuture<R> decode(AdminCall<R> call, byte[] first, Duration timeout) {
        return LargeAnswers.decode(call, first, (server, page) -> on(server, AdminCall.READ_ANSWER, page, timeout));
    }

    /** Whether this client can reach the server itself. */
    CompletableFuture<Boolean> isDirect(String server) {
        long nowNs = System.nanoTime();
        Probe probe = probes.get(server);
        if (probe == null || nowNs - probe.atNs > PROBE_AGAIN_NS) {
            byte[] ping = Json.encode(Request.NONE.to("", PROBE));
            probe = new Probe(
                    client.call(server, AdminCall.PING.name(), ping, PROBE).handle((pong, failure) -> failure == null),
                    nowNs);
            probes.put(server, probe);
        }
        return probe.direct;
    }

    /** Repeats a call that changes nothing while its failures are transient, and throws the last at the deadline. */
    static <R> R retry(Deadline deadline, Supplier<CompletableFuture<R>> call) {
        return repeat(deadline, STARTING, call, failure -> Outcome.NOT_APPLIED);
    }

    /** As {@link #retry}, for an idempotent change. Its outcome is unknown if that of any attempt was. */
    static <R> R change(Deadline deadline, Supplier<CompletableFuture<R>> call) {
        AtomicBoolean unknown = new AtomicBoolean();
        return repeat(deadline, Duration.ZERO, call, failure -> {
            unknown.compareAndSet(false, failure.outcome() != Outcome.NOT_APPLIED);
            return unknown.get() ? Outcome.UNKNOWN : Outcome.NOT_APPLIED;
        });
    }

    /** As {@link #retry}, for a question about a change that has begun, and that goes on without an answer. */
    static <R> R watch(Deadline deadline, Supplier<CompletableFuture<R>> call) {
        return repeat(deadline, STARTING, call, failure -> Outcome.UNKNOWN);
    }

    /**
     * Blocks.
     *
     * @param unsupportedFor how long {@code Unsupported} is repeated. A change can be refused with it, so passes zero
     * @param outcomeAfter gets each transient failure, and returns the outcome of the whole operation
     */
    private static <R> R repeat(
            Deadline deadline,
            Duration unsupportedFor,
            Supplier<CompletableFuture<R>> call,
            Function<FlotillaException, Outcome> outcomeAfter) {
        Deadline started = null;
        while (true) {
            try {
                return Await.get(call.get());
            } catch (FlotillaException e) {
                if (e instanceof FlotillaException.Unsupported) {
                    started = started == null ? deadline.atMost(unsupportedFor) : started;
                    if (!started.hasPassed()) {
                        Await.pause(PAUSE);
                        continue;
                    }
                }
                if (!Await.isTransient(e)) {
                    throw e;
                }
                Outcome outcome = outcomeAfter.apply(e);
                if (deadline.hasPassed()) {
                    throw outcome == e.outcome()
                            ? e
                            : new FlotillaException.Unavailable(outcome, String.valueOf(e.getMessage()), e);
                }
                Await.pause(PAUSE);
            }
        }
    }

    /** The end of a wait. */
    record Deadline(long atNs) {
        static Deadline after(Duration timeout) {
            Duration capped = timeout.compareTo(Duration.ofDays(365)) > 0 ? Duration.ofDays(365) : timeout;
            return new Deadline(System.nanoTime() + capped.toNanos());
        }

        /** This deadline, or the end of {@code limit} from now if that is earlier. */
        Deadline atMost(Duration limit) {
            Deadline other = after(limit);
            return other.atNs - atNs < 0 ? other : this;
        }

        boolean hasPassed() {
            return System.nanoTime() - atNs >= 0;
        }

        /** The timeout of one call: the time that is left, within bounds that let a server answer. */
        Duration attempt() {
            return Duration.ofNanos(
                    Math.max(ATTEMPT.toNanos() / 2, Math.min(ATTEMPT.toNanos(), atNs - System.nanoTime())));
        }

        /** Throws if the wait is over. The operation goes on. */
        void check(String progress) {
            if (hasPassed()) {
                throw new FlotillaException.DeadlineExceeded(
                        Outcome.UNKNOWN,
                        "timed out, but the cluster continues; repeat the command to wait: " + progress);
            }
        }
    }
}
