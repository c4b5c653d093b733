package io.flotilla.host;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.Objects.requireNonNullElse;

import io.flotilla.FlotillaException;
import io.flotilla.HostCalls;
import io.flotilla.Outcome;
import io.flotilla.ProposalResult;
import io.flotilla.Routing;
import io.flotilla.codec.GroupCall;
import io.flotilla.codec.Handshake;
import io.flotilla.codec.RequestCodec;
import io.flotilla.engine.Engine;
import io.flotilla.request.Proposal;
import io.flotilla.request.Request;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Implements {@link HostCalls}. A call's payload is a length byte, the name of the service, and the request. */
public final class HostCallRouter implements HostCalls {
    private static final int MAX_REQUEST_BYTES = 1_000_000;
    private static final Pattern NAME = Pattern.compile("[a-z0-9.-]{1,64}");
    /** Only selects the step worker that carries host calls. */
    static final long CARRIER_GROUP = Long.MAX_VALUE - 1;

    private final Engine engine;
    private final RequestAdmission requests;
    private final Map<String, Service> services = new ConcurrentSkipListMap<>();

    HostCallRouter(Engine engine, RequestAdmission requests) {
        this.engine = engine;
        this.requests = requests;
    }

    @Override
    public void register(String name, Service service) {
        if (!NAME.matcher(name).matches() || services.putIfAbsent(name, service) != null) {
            throw new FlotillaException.InvalidRequest(
                    "the service name \"" + name + "\" is taken or does not match " + NAME);
        }
    }

    @Override
    public CompletableFuture<byte[]> call(String hostId, String service, byte[] request, Duration timeout) {
        long timeoutNs = Request.timeoutNs(timeout);
        FlotillaException refusal = requests.refusal(timeoutNs);
        refusal = refusal != null ? refusal : refusal(hostId, service, request);
        if (refusal != null) {
            return CompletableFuture.failedFuture(refusal);
        }
        byte[] payload = ByteBuffer.allocate(1 + service.length() + request.length)
                .put((byte) service.length())
                .put(service.getBytes(US_ASCII))
                .put(request)
                .array();
        return Futures.map(send(hostId, payload, timeoutNs), result -> requireNonNullElse(result.data(), new byte[0]));
    }

    private @Nullable FlotillaException refusal(String hostId, String service, byte[] request) {
        if (!NAME.matcher(service).matches()) {
            return new FlotillaException.InvalidRequest("the service name \"" + service + "\" does not match " + NAME);
        }
        if (request.length > MAX_REQUEST_BYTES) {
            return new FlotillaException.PayloadTooBig(request.length, MAX_REQUEST_BYTES);
        }
        if (engine.pins().lacksFeature(hostId, Handshake.HOST_CALLS)) {
            return new FlotillaException.Unsupported("host " + hostId + " runs an older release; upgrade it first");
        }
        boolean known = engine.pins().acceptsRequests(hostId) && engine.pins().featuresOf(hostId) != 0;
        return known || engine.pins().isOwn(hostId) ? null : notConnected(hostId, Outcome.NOT_APPLIED);
    }

    private CompletableFuture<ProposalResult> send(String hostId, byte[] payload, long timeoutNs) {
        Proposal call = new Proposal(CARRIER_GROUP, GroupCall.HOST_KIND, payload, timeoutNs, Routing.LOCAL_ONLY, 0);
        FlotillaException refusal = engine.offerDistant(call, hostId);
        if (refusal != null) {
            call.completeExceptionally(refusal);
        }
        return call.exceptionally(cause -> {
            throw cause instanceof FlotillaException.LeadershipLost lost
                    ? notConnected(hostId, lost.outcome())
                    : Futures.typed(cause);
        });
    }

    private static FlotillaException notConnected(String hostId, Outcome outcome) {
        return new FlotillaException.Unavailable(outcome, "host " + hostId + " is not connected", null);
    }

    /** Runs a call on this host. The future fails only with a {@link FlotillaException}. */
    CompletableFuture<ProposalResult> serve(byte[] payload) {
        return Futures.map(CompletableFuture.completedFuture(payload).thenCompose(this::dispatch), answer -> {
            if (answer.length > RequestCodec.MAX_RESULT_BYTES) {
                throw new FlotillaException.PayloadTooBig(answer.length, RequestCodec.MAX_RESULT_BYTES);
            }
            return new ProposalResult(0, 0, 0, answer);
        });
    }

    private CompletableFuture<byte[]> dispatch(byte[] payload) {
        if (payload.length == 0 || payload[0] < 1 || payload[0] >= payload.length) {
            throw new FlotillaException.InvalidRequest("malformed host call of " + payload.length + " bytes");
        }
        String name = new String(payload, 1, payload[0], US_ASCII);
        Service service = services.get(name);
        if (service == null) {
            throw new FlotillaException.Unsupported(
                    "host " + engine.identity().hostId() + " has no service " + name + "; it may still be starting");
        }
        return service.serve(Arrays.copyOfRange(payload, 1 + payload[0], payload.length));
    }
}
