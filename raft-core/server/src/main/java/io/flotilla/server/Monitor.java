package io.flotilla.server;

import io.flotilla.FlotillaException;
import io.flotilla.HostMetrics;
import io.flotilla.micrometer.ProcessMetrics;
import io.flotilla.server.HttpEndpoint.Response;
import io.flotilla.statemachine.Meters;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.binder.system.FileDescriptorMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.DoubleSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The probes and the meters of {@code monitor.listen}. Anybody can read them, so they have no text of a problem, which
 * could quote a user's key. No other class needs Micrometer. Thread safe.
 */
final class Monitor implements Meters, AutoCloseable {
    private static final long ANSWER_SECONDS = 5;
    private static final String UNAVAILABLE = "503 Service Unavailable";

    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private final HttpEndpoint endpoint;
    private final ProcessMetrics process;
    /** Micrometer references the source of a counter weakly. */
    private final List<DoubleSupplier> counters = new CopyOnWriteArrayList<>();

    private volatile @Nullable ExecutorService threads;

    Monitor(String address, String hostId) {
        process = new ProcessMetrics(registry, hostId);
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

    /** Returns the receiver of the engine's measurements, which also feeds the application's own. */
    HostMetrics engineMetrics(@Nullable HostMetrics application) {
        HostMetrics own = process.engine();
        return application == null
                ? own
                : new HostMetrics() {
                    @Override
                    public void onRequest(Operation operation, @Nullable FlotillaException failure) {
                        own.onRequest(operation, failure);
                        application.onRequest(operation, failure);
                    }

                    @Override
                    public void onSample(Sample sample, long value) {
                        own.onSample(sample, value);
                        application.onSample(sample, value);
                    }
                };
    }

    void start(ServerParts server, ServerHealth source) {
        process.engine().monitor(server.host());
        new FileDescriptorMetrics().bindTo(registry);
        gauge(
                "flotilla.server.ready",
                "1 if the server is ready",
                () -> source.get().ready() ? 1 : 0);
        gauge(
                "flotilla.server.problems",
                "Problems that flotilla status lists for this server",
                () -> source.get().problems().size());
        gauge(
                "flotilla.server.warnings",
                "Warnings that flotilla status lists for this server",
                () -> source.warnings().size());
        gauge(
                "flotilla.log.free.bytes",
                "Free space on the log's disk",
                () -> server.settings().directory().toFile().getUsableSpace());
        gauge(
                "flotilla.certificate.expiry.timestamp.seconds",
                "When the certificate or its CA expires",
                () -> server.host()
                        .certificateExpiry()
                        .map(end -> (double) end.getEpochSecond())
                        .orElse(Double.NaN));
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
                        ? pages.get(path)
                                .get()
                                .orTimeout(ANSWER_SECONDS, TimeUnit.SECONDS)
                                .exceptionally(failure ->
                                        new Response(UNAVAILABLE, "the server cannot tell; see flotilla status\n"))
                                .join()
                        : new Response("404 Not Found", "the paths are /livez, /readyz and /metrics\n"));
    }

    @Override
    public void gauge(String name, String description, DoubleSupplier value) {
        Gauge.builder(name, value::getAsDouble).description(description).register(registry);
    }

    @Override
    public void counter(String name, String description, DoubleSupplier value) {
        counters.add(value);
        FunctionCounter.builder(name, value, DoubleSupplier::getAsDouble)
                .description(description)
                .register(registry);
    }

    @Override
    public void close() {
        endpoint.close();
        if (threads != null) {
            threads.shutdownNow();
        }
        process.close();
        registry.close();
        counters.clear();
    }

    private static Response probe(String property, boolean holds) {
        return holds
                ? new Response("200 OK", property + "\n")
                : new Response(UNAVAILABLE, "not " + property + "; see flotilla status\n");
    }
}
