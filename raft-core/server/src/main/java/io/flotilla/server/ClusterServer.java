package io.flotilla.server;

import io.flotilla.ClientAccess;
import io.flotilla.ClusterId;
import io.flotilla.FlotillaException;
import io.flotilla.HostHealth;
import io.flotilla.HostMetrics;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.ReplicaResolver;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.server.ServerRecord.Origin;
import io.flotilla.statemachine.Meters;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StateMachineKind;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One server of a service: a {@link NodeHost} with the log store, transport, group registry and placement, and the
 * calls of {@link ClusterAdmin}. The same start bootstraps a cluster, joins one, restarts, and recovers from a lost
 * disk.
 *
 * <pre>{@code
 * try (var server = ClusterServer.builder(ServerSettings.load(file, "ORDERS_"), factory).groups(16).start()) {
 *     server.awaitShutdown();
 * }
 * }</pre>
 *
 * <p>Thread safe.
 */
public final class ClusterServer implements AutoCloseable {
    /** The id of the group in which the servers keep their own state. It is closed to clients. */
    public static final long SERVER_GROUP = ReservedGroups.SERVERS;

    private static final Logger LOG = LoggerFactory.getLogger(ClusterServer.class);
    private static final Duration DRAIN_ROUND = Duration.ofSeconds(2);
    private static final Duration BEFORE_STOP = Duration.ofSeconds(10);

    private static final long EXIT_WAIT_MS = 10_000;
    private static final long SMALL_LOG_BUDGET_BYTES = 16 << 20;

    private final ServerParts parts;
    private final ServerAgent agent;
    private final AdminServer admin;
    private final ServerHealth health;
    private final ReadyWaits readyWaits;
    private final @Nullable Monitor monitor;
    private final List<ServerMeters> registries;
    private final List<ServerExtension> started = new ArrayList<>();
    private final CountDownLatch shutdown = new CountDownLatch(1);
    private final CountDownLatch closed = new CountDownLatch(1);

    private ClusterServer(
            ServerParts parts,
            int firstGroups,
            List<String> warnings,
            @Nullable Monitor monitor,
            List<ServerMeters> registries,
            LongSupplier wallClockMs) {
        this.monitor = monitor;
        this.registries = List.copyOf(registries);
        this.parts = parts;
        this.agent = new ServerAgent(parts, firstGroups);
        this.health = new ServerHealth(parts, agent, warnings, wallClockMs);
        this.readyWaits = new ReadyWaits(parts.id(), health::get, task -> parts.newThread("ready", task));
        this.admin = new AdminServer(parts, agent, health);
    }

    /**
     * Returns a builder for a service whose groups all have this kind of state machine.
     *
     * @throws FlotillaException.InvalidRequest for an {@code OnDiskStateMachine}, whose files the server cannot delete
     *     when a replica moves; pass a resolver with {@code deleteState} instead
     */
    public static Builder builder(ServerSettings settings, StateMachineFactory factory) {
        if (factory.kind() == StateMachineKind.ON_DISK && !factory.hasManagedStorage()) {
            throw new FlotillaException.InvalidRequest("an OnDiskStateMachine keeps files that must be deleted when its"
                    + " replica moves; pass a ReplicaResolver that implements deleteState in place of the factory");
        }
        return new Builder(settings, group -> factory);
    }

    /** Returns a builder for a service that chooses the state machine and the settings of each group. */
    public static Builder builder(ServerSettings settings, ReplicaResolver replicas) {
        return new Builder(settings, replicas);
    }

    /** Whether this is the id of the metadata group or the {@link #SERVER_GROUP}. */
    public static boolean isReserved(long groupId) {
        return ReservedGroups.contains(groupId);
    }

    /** The host, for calls to the groups. The server closes it. */
    public NodeHost host() {
        return parts.host();
    }

    public ServerSettings settings() {
        return parts.settings();
    }

    /**
     * The id of this server's cluster. Empty until it has joined one, and on data of release 0.7 until all servers have
     * been up together. Does not block.
     */
    public Optional<ClusterId> clusterId() {
        return Optional.ofNullable(parts.identity().id());
    }

    /**
     * The application version that all groups must require, as far as this server knows; 0 for none. Does not block.
     */
    public int requiredVersion() {
        return agent.requiredVersion();
    }

    /**
     * The host's health, with the problems of the server and its extensions. The server is ready only once it is a
     * member and the first groups exist. Does not block.
     */
    public HostHealth health() {
        return health.get();
    }

    /**
     * The risks that keep nothing from working now, such as an expiring certificate or an ignored setting. Does not
     * block.
     */
    public List<String> warnings() {
        return List.copyOf(health.warnings());
    }

    /** The version of Flotilla, such as "0.10.0". */
    public static String release() {
        return LocalReport.RELEASE;
    }

    /**
     * Completes when {@link #health} is ready.
     *
     * @return fails with {@link FlotillaException.DeadlineExceeded}, which names the problems, or with {@link
     *     FlotillaException.Stopped} if the server closes first
     */
    public CompletableFuture<@Nullable Void> ready(Duration timeout) {
        return readyWaits.await(timeout);
    }

    /**
     * Creates a group, as {@link io.flotilla.Groups#create(long, Duration)} does, and completes when it also requires
     * the service's application version.
     *
     * @param timeout for each of the three steps
     */
    public CompletableFuture<@Nullable Void> createGroup(long groupId, Duration timeout) {
        if (isReserved(groupId)) {
            return CompletableFuture.failedFuture(
                    new FlotillaException.InvalidRequest("group id " + groupId + " is reserved; use another"));
        }
        // The last two steps matter only while a server of release 0.13 leads the metadata group.
        return host().groups()
                .create(groupId, timeout)
                .thenCompose(created -> ServiceState.read(host(), timeout))
                .thenCompose(state -> state.requiredVersion() == 0
                        ? CompletableFuture.<@Nullable Void>completedFuture(null)
                        : host().groups().requireVersion(groupId, state.requiredVersion(), timeout));
    }

    /**
     * Blocks until the JVM is asked to exit, as by SIGTERM or Ctrl-C, or another thread closes the server. The JVM then
     * waits until the server is closed, and up to 10 s more for the calling thread to end.
     *
     * @throws FlotillaException.Unavailable if the log store or an engine thread has failed, so that a supervisor can
     *     restart the process
     */
    public void awaitShutdown() throws InterruptedException {
        Thread caller = Thread.currentThread();
        Thread hook = new Thread(() -> delayExit(caller), "flotilla-server-exit");
        Runtime.getRuntime().addShutdownHook(hook);
        try {
            while (!shutdown.await(1, TimeUnit.SECONDS)) {
                String breakdown = host().health().breakdown();
                if (!breakdown.isEmpty()) {
                    throw new FlotillaException.Unavailable(Outcome.UNKNOWN, "the server failed: " + breakdown, null);
                }
            }
        } finally {
            try {
                Runtime.getRuntime().removeShutdownHook(hook);
            } catch (IllegalStateException e) {
                // the JVM is exiting, and the hook runs
            }
        }
    }

    /**
     * Hands over this server's leaderships for as long as that makes progress, and closes the host. A group first waits
     * up to 10 s for its running event handlers. Blocks. Idempotent: a concurrent call waits for the first one.
     */
    @Override
    public synchronized void close() {
        if (closed.getCount() == 0) {
            return;
        }
        shutdown.countDown();
        readyWaits.close();
        try {
            health.close();
            agent.close();
            admin.close();
            // A drain waits for a group's handlers for half of its timeout. The other groups leave at once.
            var unused = host().drain(BEFORE_STOP.multipliedBy(2));
            started.forEach(extension -> extension.beforeStop(BEFORE_STOP));
            drain();
            for (int i = started.size() - 1; i >= 0; i--) {
                started.get(i).stop();
            }
        } finally {
            for (ServerMeters registry : registries) {
                registry.close();
            }
            host().close();
            if (monitor != null) {
                monitor.close();
            }
            closed.countDown();
        }
    }

    private synchronized void start(List<ServerExtension> extensions, Consumer<Meters> meters) {
        admin.register();
        for (ServerExtension extension : extensions) {
            extension.start(this);
            started.add(extension);
        }
        agent.start();
        health.start();
        for (ServerMeters registry : registries) {
            extensions.forEach(extension -> extension.register(registry));
            meters.accept(registry);
            registry.start(parts, health);
        }
        if (monitor != null) {
            monitor.start(parts, health);
        }
    }

    /** A round that hands over nothing ends the drain, because the other servers may be stopping too. */
    private void drain() {
        long led = host().info().groups().stream()
                .filter(group -> group.membership().voters().size() > 1
                        && group.leader().hostId().equals(settings().id()))
                .count();
        try {
            for (long before = Long.MAX_VALUE; led > 0 && led < before; ) {
                before = led;
                led = Await.get(host().drain(DRAIN_ROUND)).size();
            }
        } catch (FlotillaException e) {
            LOG.warn("the server closes without a full drain: {}", e.getMessage());
        }
    }

    private void delayExit(Thread caller) {
        shutdown.countDown();
        readyWaits.close();
        try {
            if (!closed.await(1, TimeUnit.SECONDS)) {
                close(); // waits for the caller's close, or replaces it
            }
            caller.join(EXIT_WAIT_MS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Collects what a server runs. Give all servers of a cluster the same. */
    public static final class Builder {
        /** Only tests change it. */
        LongSupplier wallClockMs = System::currentTimeMillis;

        private final ServerSettings settings;
        private final ReplicaResolver replicas;
        private final List<ServerExtension> extensions = new ArrayList<>();
        private Consumer<NodeHostConfig.Builder> hostSettings = config -> {};
        private ClientAccess access;
        private int groups = 1;
        private Consumer<Meters> meters = none -> {};
        private @Nullable MeterRegistry meterRegistry;

        private Builder(ServerSettings settings, ReplicaResolver replicas) {
            this.settings = settings;
            this.replicas = Objects.requireNonNull(replicas, "replicas");
            this.access = settings.access();
        }

        /**
         * Makes a new cluster create the groups 1 to {@code count}; the default is 1. It has no effect on a cluster
         * that exists, or was restored. {@link ClusterServer#createGroup} adds groups later.
         *
         * @throws FlotillaException.InvalidRequest unless it is 0 to 1,000,000
         */
        public Builder groups(int count) {
            if (count < 0 || count > 1_000_000) {
                throw new FlotillaException.InvalidRequest("groups must be within 0..1000000, not " + count);
            }
            groups = count;
            return this;
        }

        /**
         * Adjusts the host's configuration, such as its metrics or its application version. The server then sets the
         * resolver, placement, the cluster guard and the clients' access itself.
         */
        public Builder host(Consumer<NodeHostConfig.Builder> adjust) {
            hostSettings = hostSettings.andThen(adjust);
            return this;
        }

        /** Adds a check of clients' requests, which runs after that of their roles. */
        public Builder access(ClientAccess check) {
            access = access.and(check);
            return this;
        }

        /**
         * Adds meters, as in {@code meters(stores::register)}. The start calls it once for {@code monitor.listen}, and
         * once for the {@link #meterRegistry}, if those are set. Shards add their own, and those of their RocksDB.
         */
        public Builder meters(Consumer<Meters> register) {
            meters = meters.andThen(register);
            return this;
        }

        /**
         * Publishes all of Flotilla's meters to the application's registry, with the tag {@code host.id}, whether or
         * not {@code monitor.listen} is set. It adds no meters of the JVM. The caller keeps ownership of the registry,
         * and {@link ClusterServer#close} removes the meters. The start fails with {@link
         * FlotillaException.InvalidRequest} if the registry already has those of a host with this id.
         */
        public Builder meterRegistry(MeterRegistry registry) {
            meterRegistry = Objects.requireNonNull(registry, "registry");
            return this;
        }

        /** Adds a layer. */
        public Builder extension(ServerExtension extension) {
            extensions.add(Objects.requireNonNull(extension, "extension"));
            return this;
        }

        /**
         * Opens the directory, and starts listening. Waits for no peer and no replica; {@link ClusterServer#ready}
         * does. Only the first start under a {@link RecoveryPlan} waits, for up to ten seconds, for its dials to the
         * other servers.
         *
         * @throws FlotillaException.BadDirectory if the directory is in use, belongs to another server, has an
         *     unfinished restore or one for other settings, lacks its log or has another, or is that of a host without
         *     the group registry; or if it has a new plan, but a server of an earlier generation still serves
         * @throws FlotillaException.InvalidRequest as {@link NodeHost#open} does
         */
        public ClusterServer start() {
            Monitor monitor = settings.monitorAddress().isEmpty()
                    ? null
                    : new Monitor(settings.monitorAddress().orElseThrow(), settings.id());
            List<ServerMeters> registries = new ArrayList<>();
            try {
                if (monitor != null) {
                    registries.add(monitor.meters());
                }
                if (meterRegistry != null) {
                    registries.add(new ServerMeters(meterRegistry, settings.id()));
                }
                return open(monitor, registries);
            } catch (RuntimeException | Error e) {
                for (ServerMeters registry : registries) {
                    registry.close();
                }
                if (monitor != null) {
                    monitor.close();
                }
                throw e;
            }
        }

        private ClusterServer open(@Nullable Monitor monitor, List<ServerMeters> registries) {
            List<ServerExtension> layers = List.copyOf(extensions);
            Layers together = new Extensions(layers);
            ServerResolver resolver = ServerResolver.of(
                    replicas,
                    together,
                    settings.electionTimeout()
                            .map(time -> (int) time.toMillis())
                            .orElse(0));
            NodeHostConfig.Builder builder = settings.hostConfig();
            hostSettings.accept(builder.resolver(resolver));
            NodeHostConfig asked = builder.build();
            builder.applicationVersion(Math.max(asked.applicationVersion(), together.applicationVersion()));
            List<String> warnings = new ArrayList<>(settings.doubts());
            warnings.addAll(ignoredParts(asked, resolver));
            settings.logBudgetBytes()
                    .filter(bytes -> bytes > 0 && bytes < SMALL_LOG_BUDGET_BYTES)
                    .ifPresent(bytes -> warnings.add("log.budget.bytes is " + bytes + ", less than "
                            + (SMALL_LOG_BUDGET_BYTES >> 20) + "MiB, so groups take snapshots all the time, and a"
                            + " replica that lags needs one; give it a unit, as in 4GiB, or remove it"));
            settings.logBudgetBytes()
                    .ifPresent(bytes -> builder.engine(asked.engine().withLogBudgetBytes(bytes)));
            HostMetrics metrics = asked.metrics();
            for (ServerMeters registry : registries) {
                metrics = registry.engineMetrics(metrics);
                builder.metrics(metrics);
            }
            builder.resolver(resolver).placement(true).clients(fullAccess(layers));
            ServerRecord record = ServerDirectory.prepare(settings, builder.build(), resolver);
            ServerIdentity identity = new ServerIdentity(
                    settings, record != null ? record : ServerRecord.of(settings, Origin.ADOPTED, null));
            NodeHostConfig config = builder.clusterGuard(identity).build();
            NodeHost host = NodeHost.open(config);
            ClusterServer server = null;
            try {
                long store = host.info().storeIncarnation();
                if (record == null) {
                    requireRegistry(host);
                    identity.update(adopted -> adopted.withStore(store));
                }
                server = new ClusterServer(
                        new ServerParts(settings, config, host, store, identity, resolver, together),
                        groups,
                        warnings,
                        monitor,
                        registries,
                        wallClockMs);
                server.start(layers, meters);
                return server;
            } catch (RuntimeException | Error e) {
                if (server != null) {
                    server.close();
                }
                host.close();
                throw e;
            }
        }

        private List<String> ignoredParts(NodeHostConfig asked, ReplicaResolver own) {
            List<String> lines = new ArrayList<>();
            if (!own.equals(asked.resolver())) {
                lines.add(
                        "the resolver in host(...) is ignored; pass it to ClusterServer.builder, or set election.timeout");
            }
            if (asked.clients() != null) {
                lines.add("the check of clients in host(...) is ignored; pass it to access(...)");
            }
            if (asked.clusterGuard() != null) {
                lines.add("the cluster guard in host(...) is ignored, because a server has its own; remove it");
            }
            if (asked.engine().logBudgetBytes() != 0
                    && settings.logBudgetBytes().isPresent()) {
                lines.add("the log budget in host(...) is ignored, because log.budget.bytes is set; remove one");
            }
            return lines;
        }

        private void requireRegistry(NodeHost host) {
            PlacementConfig config = host.placement().cached();
            if (config == null || !config.registry()) {
                throw new FlotillaException.BadDirectory(
                        "directory " + settings.directory() + " is that of a host without the group registry; turn the"
                                + " registry on with PlacementConfig.withRegistry first, or use another directory",
                        null);
            }
        }

        private ClientAccess fullAccess(List<ServerExtension> layers) {
            ClientAccess all = access;
            for (ServerExtension layer : layers) {
                all = layer.access(all);
            }
            ClientAccess reserved = request -> {
                if (request.groupId() == SERVER_GROUP) {
                    throw new FlotillaException.PermissionDenied("group " + SERVER_GROUP + " is closed to clients");
                }
            };
            return reserved.and(all);
        }
    }
}
