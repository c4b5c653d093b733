package io.flotilla.server;

import io.flotilla.FlotillaException;
import io.flotilla.HostMetrics;
import io.flotilla.ProblemKind;
import io.flotilla.micrometer.FlotillaMetrics;
import io.flotilla.statemachine.Meters;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.util.EnumSet;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.DoubleSupplier;
import org.jspecify.annotations.Nullable;

/** The meters of a server in one registry, which is the application's or that of the {@link Monitor}. Thread safe. */
final class ServerMeters implements Meters, AutoCloseable {
    /** Only a status has these kinds, and a server's health never does. A series would always claim 0. */
    private static final EnumSet<ProblemKind> ONLY_IN_STATUS = EnumSet.of(
            ProblemKind.NO_QUORUM,
            ProblemKind.QUORUM_LOST,
            ProblemKind.GROUP_STOPPED,
            ProblemKind.COMMAND_FAILED,
            ProblemKind.SERVER_DOWN,
            ProblemKind.DOWN_WITH_NEEDED_DATA,
            ProblemKind.DOWN_WITH_UNKNOWN_DATA,
            ProblemKind.DOWN_WITH_FOREIGN_DATA,
            ProblemKind.DOWN_AND_REPLACEABLE,
            ProblemKind.METADATA_UNAVAILABLE,
            ProblemKind.SHARD_UNAVAILABLE,
            ProblemKind.STATUS_INCOMPLETE,
            ProblemKind.KEYS_TOO_LARGE,
            ProblemKind.MOVES_SUSPENDED,
            ProblemKind.WARNING,
            ProblemKind.OMITTED,
            ProblemKind.UNKNOWN);

    private final MeterRegistry registry;
    private final Tags tags;
    private final FlotillaMetrics engine;
    private final List<Meter> registered = new CopyOnWriteArrayList<>();
    /** Micrometer references the source of a counter weakly. */
    private final List<DoubleSupplier> counters = new CopyOnWriteArrayList<>();

    ServerMeters(MeterRegistry registry, String hostId) {
        this(registry, hostId, new FlotillaMetrics(registry, hostId));
    }

    /** @param engine the engine's meters in that registry; this object closes them */
    ServerMeters(MeterRegistry registry, String hostId, FlotillaMetrics engine) {
        this.registry = registry;
        this.tags = Tags.of("host.id", hostId);
        this.engine = engine;
    }

    /** Returns the receiver of the engine's measurements, which also feeds the application's own. */
    HostMetrics engineMetrics(@Nullable HostMetrics application) {
        return application == null
                ? engine
                : new HostMetrics() {
                    @Override
                    public void onRequest(Operation operation, @Nullable FlotillaException failure) {
                        engine.onRequest(operation, failure);
                        application.onRequest(operation, failure);
                    }

                    @Override
                    public void onSample(Sample sample, long value) {
                        engine.onSample(sample, value);
                        application.onSample(sample, value);
                    }
                };
    }

    void start(ServerParts server, ServerHealth source) {
        engine.monitor(server.host());
        gauge(
                "flotilla.server.ready",
                "1 if the server is ready",
                () -> source.get().ready() ? 1 : 0);
        gauge(
                "flotilla.server.problems",
                "Problems that flotilla status lists for this server",
                () -> source.get().problems().size());
        for (ProblemKind kind : EnumSet.complementOf(ONLY_IN_STATUS)) {
            registered.add(Gauge.builder("flotilla.server.has.problem", () -> source.had(kind) ? 1 : 0)
                    .description("1 if this server has a problem of this kind")
                    .tags(tags.and("kind", kind.name()))
                    .register(registry));
        }
        gauge(
                "flotilla.server.warnings",
                "Warnings that flotilla status lists for this server",
                () -> source.warnings().size());
        gauge(
                "flotilla.server.differing.groups",
                "Groups in which this server has found replicas that differ",
                source.audit::differingGroups);
        gauge(
                "flotilla.server.clock.offset.seconds",
                "By how much this server's wall clock is ahead of the median of all servers",
                source.clocks::offsetSeconds);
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
    }

    @Override
    public void gauge(String name, String description, DoubleSupplier value) {
        registered.add(Gauge.builder(name, value::getAsDouble)
                .description(description)
                .tags(tags)
                .register(registry));
    }

    @Override
    public void counter(String name, String description, DoubleSupplier value) {
        counters.add(value);
        registered.add(FunctionCounter.builder(name, value, DoubleSupplier::getAsDouble)
                .description(description)
                .tags(tags)
                .register(registry));
    }

    /** Removes the meters, so that a restarted server can use the same registry. Idempotent. */
    @Override
    public void close() {
        engine.close();
        registered.forEach(registry::remove);
        registered.clear();
        counters.clear();
    }
}
