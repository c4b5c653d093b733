package io.flotilla.host.calls;

import java.util.function.Function;

/**
 * An internal host call. Its name and formats are part of the wire protocol, so they never change.
 *
 * @param feature the handshake bits that the called host must have
 * @param responses the codec for the response to a request, which may validate the response against it
 */
public record HostService<Q, R>(
        String name, long feature, ServiceCodec<Q> requests, Function<Q, ServiceCodec<R>> responses) {
    /** A service without a feature bit. A host that lacks it answers {@code Unsupported}. */
    public HostService(String name, ServiceCodec<Q> requests, ServiceCodec<R> responses) {
        this(name, 0, requests, request -> responses);
    }
}
