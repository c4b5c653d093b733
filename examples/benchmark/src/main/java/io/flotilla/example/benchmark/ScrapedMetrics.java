package io.flotilla.example.benchmark;

import io.flotilla.NodeHost;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.micrometer.FlotillaMetrics;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** A Micrometer registry that is read every second, so that a run pays for both recording and scraping. */
final class ScrapedMetrics implements AutoCloseable {
    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
    private final ScheduledExecutorService scraper = Executors.newSingleThreadScheduledExecutor();
    private final Future<?> scrapes = scraper.scheduleAtFixedRate(registry::getMetersAsString, 1, 1, TimeUnit.SECONDS);

    /** Opens a host that publishes to the registry. */
    NodeHost open(String hostId, NodeHostConfig.Builder config) {
        FlotillaMetrics metrics = new FlotillaMetrics(registry, hostId);
        NodeHost host = NodeHost.open(config.metrics(metrics).build());
        metrics.monitor(host);
        return host;
    }

    /** The number of requests counted on all hosts. */
    long requests() {
        if (scrapes.isDone()) {
            throw new IllegalStateException("scraping stopped early, so this run understates the cost of metrics");
        }
        return (long) registry.get("flotilla.requests").functionCounters().stream()
                .mapToDouble(FunctionCounter::count)
                .sum();
    }

    @Override
    public void close() {
        scraper.shutdown();
        registry.close();
    }
}
