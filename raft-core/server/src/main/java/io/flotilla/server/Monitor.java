package io.flotilla.server;

import io.flotilla.FlotillaException;
import io.flotilla.micrometer.internal.ProcessMetrics;
import io.flotilla.server.HttpEndpoint.Response;
import io.flotilla.statemachine.managed.Timeouts;
import io.flotilla.transport.internal.DirectMemory;
import io.micrometer.core.instrument.binder.system.FileDescriptorMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The probes and the meters of {@code monitor.listen}. Anybody can read them, so they have no text of a problem, which
 * could quote a user's key.  Thread safe.
 */
final class Monitor implements AutoCloseable {
    private static final long ANSWER_SECONDS = 5;
    private static final String UNAVAILABLE = "503 Service Unavailable";

    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private final HttpEndpoint endpoint;
    private final ProcessMetrics process;
    private final String hostId;

    private volatile @Nullable ExecutorService threads;

    Monitor(String address, String hostId) {
        this.hostId = hostId;
        process = new ProcessMetrics(registry, hostId, DirectMemory::nettyBytes);
        try {
            endpoint = new HttpEndpoint(address);
        } catch (IOException e) {
            process.close();
            throw new FlotillaException.InvalidRequest(
                    "cannot listen on monitor.listen " + address + ": " + e.getMessage()
                            + "; use a free port on an address of this machine",
                    e);
        }
    }

    /** Returns the meters that {@code /metrics} shows. Call it once. */
    ServerMeters meters() {
        return new ServerMeters(registry, hostId, process.engine());
    }

    void start(ServerParts server, ServerHealth source) {

        new FileDescriptorMetrics().bindTo(registry);

        ThreadFactory factory = task -> server.newThread("monitor", task);
        ExecutorService polls = Executors.newCachedThreadPool(factory);
        threads = polls;
        Map<String, SharedPoll<Response>> pages = Map.of(
                "/livez",
                        new SharedPoll<>(
                                () -> probe("live", server.host().health().live()), polls),
                "/readyz", new SharedPoll<>(() -> probe("ready", source.get().ready()), polls),
                "/metrics", new SharedPoll<>(() -> new Response("200 OK", registry.scrape()), polls));
        endpoint.start(
                factory,
                path -> pages.containsKey(path)
                        ? await(pages.get(path).get())
                        : new Response("404 Not Found", "the paths are /livez, /readyz and /metrics\n"));
    }

    private static Response await(CompletableFuture<Response> page) {
        Response unknown = new Response(UNAVAILABLE, "the server cannot tell; see flotilla status\n");
        return Timeouts.completeAfter(page, unknown, TimeUnit.SECONDS.toMillis(ANSWER_SECONDS))
                .exceptionally(failure -> unknown)
                .join();
    }

    @Override
    public void close() {
        endpoint.close();
        if (threads != null) {
            threads.shutdownNow();
        }
        process.close();
        registry.close();
    }

    private static Response probe(String property, boolean holds) {
        return holds
                ? new Response("200 OK", property + "\n")
                : new Response(UNAVAILABLE, "not " + property + "; see flotilla status\n");
    }
}
