package io.flotilla.host.consistency;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.codec.HostRequest;
import io.flotilla.engine.HostNetwork;
import io.flotilla.host.calls.RequestIntake;
import io.flotilla.request.Futures;
import io.flotilla.request.HostCallRequest;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Probes the target host during a call that has a long timeout, and fails the call as soon as that host stops
 * answering. A step worker answers the probe, because the apply threads may all be busy. Probes run one after another.
 */
final class SilenceWatch<T> {
    private static final long PAUSE_NS = 500_000_000L;

    private final RequestIntake requests;
    private final String hostId;
    private final CompletableFuture<T> answer = new CompletableFuture<>();

    private SilenceWatch(RequestIntake requests, String hostId) {
        this.requests = requests;
        this.hostId = hostId;
    }

    /** Returns a future with the result of {@code call}. The future fails early if the host stops answering probes. */
    static <T> CompletableFuture<T> watch(
            HostNetwork network, RequestIntake requests, String hostId, CompletableFuture<T> call) {
        if (network.incarnations().isOwn(hostId)) {
            return call;
        }
        SilenceWatch<T> watch = new SilenceWatch<>(requests, hostId);
        watch.probeLater();
        return Futures.relay(call, watch.answer);
    }

    /**
     * Schedules the next probe. If this host is overloaded or closes, the watch ends and the call keeps its own
     * timeout.
     */
    private void probeLater() {
        requests.delay(HostRequest.CallHost.WORKER_KEY, PAUSE_NS, (nothing, refusal) -> {
            if (refusal == null && !answer.isDone()) {
                probe();
            }
        });
    }

    private void probe() {
        long timeoutNs = requests.timings().probeTimeoutNs();
        HostCallRequest probe = HostCallRequest.probe(hostId, timeoutNs);
        probe.observe((result, cause) -> {
            if (cause instanceof FlotillaException.DeadlineExceeded) {
                answer.completeExceptionally(new FlotillaException.Unavailable(
                        Outcome.UNKNOWN,
                        "host " + hostId + " has not answered for " + TimeUnit.NANOSECONDS.toSeconds(timeoutNs) + " s",
                        null));
            } else if (!answer.isDone()) {
                probeLater();
            }
        });
        requests.offer(probe);
    }
}
