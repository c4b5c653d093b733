package io.flotilla.example.kv.cluster;

import io.flotilla.example.kv.store.KvStore;
import io.flotilla.example.kv.watch.WatchHub;
import io.flotilla.micrometer.FlotillaMetrics;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.core.instrument.binder.system.UptimeMetrics;
import io.micrometer.core.instrument.config.MeterFilter;
import io.micrometer.core.instrument.distribution.DistributionStatisticConfig;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import java.util.stream.DoubleStream;

/** A node's Prometheus registry: the engine's meters, the store's and the JVM's. Thread safe. */
public final class KvMetrics implements AutoCloseable {
    private static final double[] BUCKETS_NS = DoubleStream.of(
                    0.1, 0.25, 0.5, 1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1000, 5000)
            .map(ms -> ms * 1e6)
            .toArray();

    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private final FlotillaMetrics engine;
    private final JvmGcMetrics collections = new JvmGcMetrics();

    public KvMetrics(String hostId) {
        registry.config()
                .meterFilter(new MeterFilter() {
                    @Override
                    public DistributionStatisticConfig configure(Meter.Id id, DistributionStatisticConfig config) {
                        return id.getName().equals("flotilla.latency")
                                ? DistributionStatisticConfig.builder()
                                        .serviceLevelObjectives(BUCKETS_NS)
                                        .build()
                                        .merge(config)
                                : config;
                    }
                })
                // These names break Prometheus' conventions.
                .meterFilter(MeterFilter.deny(
                        id -> Set.of("system.cpu.count", "process.cpu.time").contains(id.getName())));
        registry.config().commonTags("host.id", hostId);
        engine = new FlotillaMetrics(registry, hostId);
        List.of(
                        new JvmMemoryMetrics(),
                        collections,
                        new JvmThreadMetrics(),
                        new ProcessorMetrics(),
                        new UptimeMetrics())
                .forEach(binder -> binder.bindTo(registry));
    }

    public FlotillaMetrics engine() {
        return engine;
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
        collections.close();
        registry.close();
    }
}
