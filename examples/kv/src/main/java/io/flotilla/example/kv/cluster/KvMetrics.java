package io.flotilla.example.kv.cluster;

import io.flotilla.example.kv.store.KvStore;
import io.flotilla.example.kv.watch.WatchHub;
import io.flotilla.micrometer.FlotillaMetrics;
import io.flotilla.micrometer.internal.ProcessMetrics;
import io.flotilla.transport.internal.DirectMemory;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Timer;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;

/** A node's Prometheus registry: the engine's meters, the store's and the JVM's. Thread safe. */
public final class KvMetrics implements AutoCloseable {

    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private final ProcessMetrics process;

    public KvMetrics(String hostId) {
        process = new ProcessMetrics(registry, hostId, DirectMemory::nettyBytes);
    }

    public FlotillaMetrics engine() {
        return process.engine();
    }

    /** Registers a gauge named flotilla.kv.NAME. */
    void gauge(String name, String description, Supplier<Number> value) {
        Gauge.builder("flotilla.kv." + name, value).description(description).register(registry);
    }

    /** Registers the meters of watches and TTLs. */
    public void monitor(KvStore store, WatchHub watches) {
        gauge("watchers", "Open watches and waits for a key", watches::watcherCount);
        gauge("watched.groups", "Groups whose changes this node follows", watches::followedGroups);
        gauge("history.bytes", "Memory of the history of changes", store.history()::bytes);
        FunctionCounter.builder("flotilla.kv.watchers.evicted", watches, WatchHub::evictionCount)
                .description("Watchers that were disconnected because they stopped reading")
                .register(registry);
        FunctionCounter.builder("flotilla.kv.expired.keys", store.expiredKeys(), LongAdder::sum)
                .description("Keys that this node's replicas have deleted at the end of their TTL")
                .register(registry);
    }

    String scrape() {
        return registry.scrape();
    }

    /** See {@link io.flotilla.example.kv.api.NodeReport#counters}. */
    Map<String, Double> counters() {
        Map<String, Double> counters = new TreeMap<>();
        Map.of("writes", "proposal", "reads", "read")
                .forEach((name, operation) -> counters.put(
                        name,
                        registry.get("flotilla.requests")
                                .tags("operation", operation, "outcome", "ok")
                                .functionCounter()
                                .count()));
        for (Timer timer : registry.get("flotilla.latency").timers()) {
            String stage = timer.getId().getTag("stage");
            counters.put(stage + "_count", (double) timer.count());
            counters.put(stage + "_seconds", timer.totalTime(TimeUnit.SECONDS));
        }
        return counters;
    }

    @Override
    public void close() {
        process.close();
        registry.close();
    }
}
