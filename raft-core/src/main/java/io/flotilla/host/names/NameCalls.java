package io.flotilla.host.names;

import io.flotilla.FlotillaException;
import io.flotilla.host.calls.Deadline;
import io.flotilla.host.calls.HostCallRouter;
import io.flotilla.host.calls.HostService;
import io.flotilla.host.calls.RequestPort;
import io.flotilla.request.Futures;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/**
 * Makes single calls of the {@link NameServices} for a host or a client. Thread safe.
 *
 * @param random thread safe
 */
public record NameCalls(RequestPort requests, Server server, LongSupplier random) {

    /** Calls a service of any server. */
    @FunctionalInterface
    public interface Server {
        CompletableFuture<byte[]> call(String service, byte[] request, Duration timeout);
    }

    Deadline deadline(Duration timeout) {
        return new Deadline(requests, timeout);
    }

    long newId() {
        return NameServices.FIRST_ID | (random.getAsLong() & (NameServices.FIRST_ID - 1));
    }

    <Q, R> CompletableFuture<R> call(HostService<Q, R> service, Q request, Deadline deadline) {
        int steps = service.equals(NameServices.LOOKUP) ? 1 : HostCallRouter.FORWARDED_STEPS;
        return server.call(
                        service.name(),
                        service.requests().encoder().apply(request),
                        deadline.atMost(Duration.ofNanos(steps * requests.attemptTimeoutNs())))
                .handle((answer, cause) -> {
                    if (cause != null) {
                        throw withRemedy(Futures.toFlotillaException(cause));
                    }
                    return service.responses().apply(request).decode(service.name(), answer);
                });
    }

    private static FlotillaException withRemedy(FlotillaException failure) {
        if (failure instanceof FlotillaException.GroupDestroyed) {
            return Deadline.notYet("the name's group has ended during the call");
        }
        return failure instanceof FlotillaException.Unsupported
                ? new FlotillaException.Unsupported(
                        "named groups need placement on all servers (" + failure.getMessage() + ")")
                : failure;
    }
}
