package io.flotilla.server;

import io.flotilla.ClusterClient;
import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.server.AdminCall.Request;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/** Makes an {@link AdminCall}. It reaches a named server directly if it can, and otherwise through any other. */
final class AdminCaller {
    static final Duration ATTEMPT = Duration.ofSeconds(10);

    private static final Duration PROBE = Duration.ofMillis(1_500);
    private static final Duration PAUSE = Duration.ofMillis(250);
    private static final long PROBE_AGAIN_NS = 30_000_000_000L;

    private record Probe(CompletableFuture<Boolean> direct, long atNs) {}

    private final ClusterClient client;
    private final Map<String, Probe> probes = new ConcurrentHashMap<>();

    AdminCaller(ClusterClient client) {
        this.client = client;
    }

    <R> CompletableFuture<R> onAny(AdminCall<R> call, Request request, Duration timeout) {
        return client.call(call.name(), Json.encode(request.to("", timeout)), timeout)
                .thenApply(call::decode);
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
                .thenApply(call::decode);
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

    /** Repeats an idempotent call while its failures are transient, and throws the last one at the deadline. Blocks. */
    static <R> R retry(Deadline deadline, Supplier<CompletableFuture<R>> call) {
        while (true) {
            try {
                return Await.get(call.get());
            } catch (FlotillaException e) {
                if (!Await.isTransient(e) || deadline.hasPassed()) {
                    throw e;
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
