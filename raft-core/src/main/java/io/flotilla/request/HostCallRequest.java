package io.flotilla.request;

import io.flotilla.Routing;
import io.flotilla.codec.HostRequest;

/** A request to a service on a named host; see {@link io.flotilla.HostCalls}. It belongs to no group. */
public final class HostCallRequest extends RoutedRequest<byte[]> {
    private final String hostId;
    private final String service;
    private final byte[] payload;
    private final long allowanceNs;

    /** @param payload a copy that belongs to the request */
    public HostCallRequest(String hostId, String service, byte[] payload, long timeoutNs) {
        this(hostId, service, payload, timeoutNs, 0);
    }

    /** @param allowanceNs extra time for a large response, which lasts only while the other host is not silent */
    public HostCallRequest(String hostId, String service, byte[] payload, long timeoutNs, long allowanceNs) {
        super(HostRequest.CallHost.WORKER_KEY, timeoutNs + allowanceNs, Routing.LOCAL_ONLY);
        this.allowanceNs = allowanceNs;
        this.hostId = hostId;
        this.service = service;
        this.payload = payload;
    }

    /**
     * Creates a liveness probe, which the target's step worker refuses at once. Only {@code DeadlineExceeded} means
     * that the host is unresponsive.
     */
    public static HostCallRequest probe(String hostId, long timeoutNs) {
        return new HostCallRequest(hostId, "", new byte[0], timeoutNs);
    }

    public boolean isProbe() {
        return service.isEmpty();
    }

    public boolean hasAllowance() {
        return allowanceNs > 0;
    }

    public String hostId() {
        return hostId;
    }

    public String service() {
        return service;
    }

    /** The request to the service; read only. */
    public byte[] payload() {
        return payload;
    }

    @Override
    int payloadBytes() {
        return payload.length;
    }
}
