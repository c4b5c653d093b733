package io.flotilla.micrometer;

import io.flotilla.FlotillaException;
import io.flotilla.HostMetrics;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.micrometer.core.instrument.DistributionSummary;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Publishes the metrics of one host to a Micrometer registry. Thread safe.
 *
 * <pre>{@code
 * var metrics = new FlotillaMetrics(registry, "a");
 * NodeHost host = NodeHost.open(builder.metrics(metrics).build());
 * metrics.monitor(host);
 * }</pre>
 *
 * <p>All names start with {@code flotilla}, and the set of meters does not depend on groups. A successful
 * request costs one {@link LongAdder} increment; timers and summaries are updated once per batch.
 */
public final class FlotillaMetrics implements HostMetrics, AutoCloseable {
    private static final String REQUESTS = "flotilla.requests";

    private final MeterRegistry registry;
    private final String hostId;
    private final Tags tags;
    private final LongAdder[] succeeded = new LongAdder[Operation.values().length];
    private final LongAdder[][] failed = new LongAdder[Operation.values().length][Outcome.values().length];
    private final Map<Class<?>, LongAdder> errors = new HashMap<>();
    private final LongConsumer[] samples = new LongConsumer[Sample.values().length];
    /** The registered meters; empty once closed. */
    private final List<Meter> meters = new ArrayList<>();
    /** Micrometer references the source of a gauge weakly, so this field keeps it alive. */
    private @Nullable HostInfoMeters state;

    /**
     * Registers the meters for requests, latencies and batch sizes. The caller keeps ownership of the registry.
     *
     * @param hostId the value of every meter's {@code host.id} tag, which separates hosts that share a registry
     * @throws FlotillaException.InvalidRequest if the registry already has these meters with that tag
     */
    @SuppressWarnings("EnumOrdinal") // the ordinals only index arrays within this process
    public FlotillaMetrics(MeterRegistry registry, String hostId) {
        this.registry = Objects.requireNonNull(registry, "registry");
        this.hostId = Objects.requireNonNull(hostId, "hostId");
        this.tags = Tags.of("host.id", hostId);
        // Micrometer would return the existing meters, which keep reading the previous host.
        if (registry.find(REQUESTS).tags(tags).meter() != null) {
            throw new FlotillaException.InvalidRequest("the registry already has the meters of host " + hostId
                    + "; close the previous FlotillaMetrics first");
        }
        for (Operation operation : Operation.values()) {
            succeeded[operation.ordinal()] = requestCounter(operation, "ok");
            for (Outcome outcome : Outcome.values()) {
                failed[operation.ordinal()][outcome.ordinal()] = requestCounter(operation, label(outcome));
            }
        }
        for (Class<?> type : FlotillaException.class.getPermittedSubclasses()) {
            errors.put(type, counter("flotilla.errors", "Failed proposals and reads", "type", type.getSimpleName()));
        }
        for (Sample sample : Sample.values()) {
            samples[sample.ordinal()] = recorder(sample);
        }
    }

    /**
     * Registers the meters that come from {@link NodeHost#info()}: elections, queue depths, lag, snapshots and disk
     * use. They share one call, made on the scraping thread and cached for 500 ms.
     *
     * @throws FlotillaException.InvalidRequest if called twice, or after {@link #close}
     */
    public synchronized void monitor(NodeHost host) {
        Objects.requireNonNull(host, "host");
        if (state != null || meters.isEmpty()) {
            throw new FlotillaException.InvalidRequest("the metrics of host " + hostId
                    + (state == null ? " are closed" : " already monitor a host") + "; create a new FlotillaMetrics");
        }
        state = new HostInfoMeters(registry, tags, host::info);
        state.register();
        state.registerPeers(host.info());
    }

    @Override
    @SuppressWarnings("EnumOrdinal")
    public void onRequest(Operation operation, @Nullable FlotillaException failure) {
        if (failure == null) {
            succeeded[operation.ordinal()].increment();
        } else {
            failed[operation.ordinal()][failure.outcome().ordinal()].increment();
            Objects.requireNonNull(errors.get(failure.getClass())).increment();
        }
    }

    @Override
    @SuppressWarnings("EnumOrdinal")
    public void onSample(Sample sample, long value) {
        samples[sample.ordinal()].accept(value);
    }

    /** Removes the meters from the registry. Closes neither the host nor the registry. Idempotent. */
    @Override
    public synchronized void close() {
        meters.forEach(registry::remove);
        meters.clear();
        if (state != null) {
            state.close();
        }
        state = null;
    }

    static String label(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT);
    }

    private LongAdder requestCounter(Operation operation, String outcome) {
        return counter(
                REQUESTS, "Completed requests made on this host", "operation", label(operation), "outcome", outcome);
    }

    /**
     * Uses a function counter, which is equally cheap in every registry. Some registries read a clock in
     * {@code Counter.increment}.
     */
    private LongAdder counter(String name, String description, String... labels) {
        LongAdder count = new LongAdder();
        meters.add(FunctionCounter.builder(name, count, LongAdder::doubleValue)
                .description(description)
                .tags(tags.and(labels))
                .register(registry));
        return count;
    }

    private LongConsumer recorder(Sample sample) {
        return switch (sample) {
            case QUEUE_NS -> latencyRecorder("queue");
            case FSYNC_NS -> latencyRecorder("fsync");
            case REPLICATION_NS -> latencyRecorder("replication");
            case APPLY_NS -> latencyRecorder("apply");
            case APPEND_ENTRIES -> batchSizeRecorder("append");
            case FSYNC_WRITES -> batchSizeRecorder("fsync");
            case APPLY_ENTRIES -> batchSizeRecorder("apply");
        };
    }

    private LongConsumer latencyRecorder(String stage) {
        Timer timer = Timer.builder("flotilla.latency")
                .description("Time that a batch spent in a stage")
                .tags(tags.and("stage", stage))
                .minimumExpectedValue(Duration.ofNanos(10_000)) // histograms would otherwise start at 1 ms
                .register(registry);
        meters.add(timer);
        return nanos -> timer.record(nanos, TimeUnit.NANOSECONDS);
    }

    private LongConsumer batchSizeRecorder(String stage) {
        DistributionSummary summary = DistributionSummary.builder("flotilla.batch.size")
                .description("Entries per append or apply, and replica writes per fsync")
                .tags(tags.and("stage", stage))
                .maximumExpectedValue(65_536.0) // bounds the number of histogram buckets
                .register(registry);
        meters.add(summary);
        return size -> summary.record((double) size);
    }
}
