package io.flotilla.host;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.Routing;
import io.flotilla.codec.GroupCall;
import io.flotilla.codec.GroupCallCodec;
import io.flotilla.engine.Engine;
import io.flotilla.request.Proposal;
import java.util.concurrent.CompletableFuture;

/**
 * Fails a host call with a long timeout as soon as its host stops answering. The probe is a leader lookup for an unused
 * group, which a step worker of any release refuses. A host call would instead wait for an apply thread, and those may
 * all be computing hashes. Probes run one after another.
 */
final class SilenceWatch {
    private static final long PAUSE_NS = 500_000_000L;
    private static final long SILENCE_SECONDS = 3;

    private final Engine engine;
    private final RequestAdmission requests;
    private final String hostId;
    private final CompletableFuture<byte[]> answer = new CompletableFuture<>();

    private SilenceWatch(Engine engine, RequestAdmission requests, String hostId) {
        this.engine = engine;
        this.requests = requests;
        this.hostId = hostId;
    }

    /** Returns a future that follows {@code call}, unless the host goes silent first. */
    static CompletableFuture<byte[]> watch(
            Engine engine, RequestAdmission requests, String hostId, CompletableFuture<byte[]> call) {
        if (engine.pins().isOwn(hostId)) {
            return call;
        }
        SilenceWatch watch = new SilenceWatch(engine, requests, hostId);
        watch.probeLater();
        return Futures.relay(call, watch.answer);
    }

    /** If this host is overloaded or closes, the watch ends and the call keeps its own timeout. */
    private void probeLater() {
        requests.delay(HostCallRouter.CARRIER_GROUP, PAUSE_NS, (nothing, refusal) -> {
            if (refusal == null && !answer.isDone()) {
                probe();
            }
        });
    }

    private void probe() {
        Proposal probe = new Proposal(
                HostCallRouter.CARRIER_GROUP,
                GroupCall.KIND,
                GroupCallCodec.encode(new GroupCall.FindLeader()),
                SILENCE_SECONDS * 1_000_000_000L,
                Routing.LOCAL_ONLY,
                0);
        probe.observe((result, cause) -> {
            if (cause instanceof FlotillaException.DeadlineExceeded) {
                answer.completeExceptionally(new FlotillaException.Unavailable(
                        Outcome.UNKNOWN, "host " + hostId + " has not answered for " + SILENCE_SECONDS + " s", null));
            } else if (!answer.isDone()) {
                probeLater();
            }
        });
        FlotillaException refusal = engine.offerDistant(probe, hostId);
        if (refusal != null) {
            probe.completeExceptionally(refusal);
        }
    }
}
