package io.flotilla.micrometer.internal;

import io.flotilla.micrometer.FlotillaMetrics;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.core.instrument.binder.system.UptimeMetrics;
import io.micrometer.core.instrument.config.MeterFilter;
import io.micrometer.core.instrument.distribution.DistributionStatisticConfig;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.DoubleStream;

/**
 * Fills a registry for Prometheus with the meters of one host and of its JVM. Latencies get buckets, and every meter
 * the tag {@code host.id}. Thread safe.
 */
public final class ProcessMetrics implements AutoCloseable {
    private static final double[] BUCKETS_NS = DoubleStream.of(
                    0.1, 0.25, 0.5, 1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1000, 5000)
            .map(ms -> ms * 1e6)
            .toArray();

    private final FlotillaMetrics engine;
    private final JvmGcMetrics collections = new JvmGcMetrics();

    /**
     * @param registry without meters yet. The caller keeps ownership of it
     * @param nettyBytes the direct memory that Netty holds
     */
    public ProcessMetrics(MeterRegistry registry, String hostId, Supplier<Number> nettyBytes) {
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
        Gauge.builder("flotilla.netty.memory.bytes", nettyBytes)
                .description("Direct memory that Netty holds")
                .register(registry);
    }

    /** The engine's meters. Pass them to the host's configuration, and then let them monitor the host. */
    public FlotillaMetrics engine() {
        return engine;
    }

    /** Removes the engine's meters, and stops listening to the garbage collector. */
    @Override
    public void close() {
        engine.close();
        collections.close();
    }
}
