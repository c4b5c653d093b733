package io.flotilla.host.assembly;

import io.flotilla.FlotillaException;
import io.flotilla.GroupInfo;
import io.flotilla.HostInfo;
import io.flotilla.Problem;
import io.flotilla.ReplicaResolver;
import io.flotilla.config.LeaderBalancing;
import io.flotilla.config.Limits;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.engine.Engine;
import io.flotilla.engine.HostNetwork;
import io.flotilla.engine.runtime.FileDirectoryGuard;
import io.flotilla.engine.runtime.SplitMixRandom;
import io.flotilla.engine.runtime.SystemClock;
import io.flotilla.engine.runtime.TaskLoop;
import io.flotilla.engine.runtime.Uninterruptible;
import io.flotilla.host.GroupCallServer;
import io.flotilla.host.HostEvents;
import io.flotilla.host.HostGroups;
import io.flotilla.host.HostReads;
import io.flotilla.host.LogPositions;
import io.flotilla.host.balance.LeaderBalancer;
import io.flotilla.host.bootstrap.BootstrapGuard;
import io.flotilla.host.bootstrap.BootstrapService;
import io.flotilla.host.bootstrap.GroupCreator;
import io.flotilla.host.bootstrap.GroupRegistry;
import io.flotilla.host.bootstrap.InactiveMembers;
import io.flotilla.host.bootstrap.MissingGroups;
import io.flotilla.host.calls.GroupCalls;
import io.flotilla.host.calls.HostCallRouter;
import io.flotilla.host.calls.HostSessions;
import io.flotilla.host.calls.RequestIntake;
import io.flotilla.host.consistency.ConsistencyChecks;
import io.flotilla.host.consistency.Verdicts;
import io.flotilla.host.gateway.ClientGateway;
import io.flotilla.host.gateway.GatewayContext;
import io.flotilla.host.monitor.ConditionReporter;
import io.flotilla.host.monitor.HostLog;
import io.flotilla.host.monitor.HostMonitor;
import io.flotilla.host.monitor.HostStatus;
import io.flotilla.host.monitor.StateDiskWatch;
import io.flotilla.host.names.CallerNames;
import io.flotilla.host.names.NameCalls;
import io.flotilla.host.placement.HostPlacement;
import io.flotilla.host.placement.MetadataMachine;
import io.flotilla.host.placement.PlacementContext;
import io.flotilla.host.recovery.RecoveryContext;
import io.flotilla.host.recovery.ReplicaRecovery;
import io.flotilla.host.replicas.Copies;
import io.flotilla.host.replicas.CurrentMembers;
import io.flotilla.host.replicas.DirectoryOwner;
import io.flotilla.host.replicas.LocalReplicas;
import io.flotilla.host.replicas.MachineOpener;
import io.flotilla.host.replicas.ReplicaCatalog;
import io.flotilla.host.replicas.ReplicaJoins;
import io.flotilla.host.replicas.ReplicaLifecycle;
import io.flotilla.host.subscription.CommandReader;
import io.flotilla.host.subscription.HostSubscriptions;
import io.flotilla.placement.Placement;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.request.ReadRequest;
import io.flotilla.spi.AgentRunner;
import io.flotilla.spi.Clock;
import io.flotilla.spi.DirectoryGuard;
import io.flotilla.spi.EngineAgent;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.RandomSource;
import io.flotilla.spi.Transport;
import io.flotilla.spi.TransportException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Builds the parts of a host in the order of their dependencies, and shuts them down. */
public final class HostAssembly {
    /** How long shutdown waits for an agent to stop. A listener that takes longer is left running. */
    private static final long AGENT_STOP_MS = 1_000;

    public final LocalReplicas replicas = new LocalReplicas();
    public final Transport transport;
    public final Engine engine;
    public final ReplicaLifecycle lifecycle;
    public final RequestIntake requests;
    public final GroupCalls calls;
    public final HostSessions sessions;
    public final HostGroups groups;
    public final HostReads reads;
    public final HostStatus status;
    public final CallerNames names;
    public final ReplicaRecovery recovery;
    public final HostCallRouter hostCalls;
    public final InactiveMembers inactiveMembers;
    public final @Nullable HostPlacement placement;

    private final NodeHostConfig config;
    private final DirectoryGuard.Guarded directory;
    private final LogDb store;
    private final ReplicaCatalog catalog;
    private final HostSubscriptions subscriptions;
    private final ConditionReporter condition;
    private final StateDiskWatch stateDisks;
    private final Copies copies;
    private final ClientGateway clients;
    private final List<AgentRunner.Running> agents = new ArrayList<>();
    private final CountDownLatch closed = new CountDownLatch(1);
    /** The thread that runs the shutdown; null until {@link #close} is called. */
    private final AtomicReference<@Nullable Thread> closingThread = new AtomicReference<>();

    private HostAssembly(NodeHostConfig config, DirectoryGuard.Guarded directory)
            throws LogDbException, TransportException {
        this.config = config;
        this.directory = directory;
        Clock clock = Objects.requireNonNullElseGet(config.clock(), SystemClock::new);
        RandomSource random = Objects.requireNonNullElseGet(config.random(), SplitMixRandom::seededBySystem);
        ReplicaResolver resolver = config.placement() ? MetadataMachine.resolver(config.resolver()) : config.resolver();
        HostEvents events = new HostEvents(config.resolver() != null, replicas);
        this.store = openStore(config);
        Transport created = null;
        Engine running = null;
        try {
            created = config.transport().create(config.deployment(), config.hostId(), config.listenAddress(), clock);
            this.transport = created;
            running = new Engine(config, store, created, clock, random, events);
            this.engine = running;
            HostNetwork network = engine.network();

            this.catalog = new ReplicaCatalog(store, engine.snapshots());
            this.lifecycle = new ReplicaLifecycle(config, engine, catalog, replicas, resolver);
            this.requests = new RequestIntake(config.hostId(), engine, lifecycle, replicas);
            this.calls = new GroupCalls(requests, replicas, random.nextLong());
            this.sessions = new HostSessions(requests, calls);
            engine.destroyedGroups().setListener(sessions::onDestroyed);
            this.hostCalls = new HostCallRouter(network, requests);
            this.inactiveMembers =
                    new InactiveMembers(network, requests, replicas, catalog, lifecycle, calls, hostCalls);
            GroupCreator creator = createGroupCreator(resolver);
            this.copies = new Copies(engine.network().incarnations(), replicas, lifecycle, this::placement);
            this.recovery = createRecovery(events, resolver);
            this.groups = createGroups(creator);
            LogPositions positions = new LogPositions(config.clusterGuard());
            this.subscriptions = new HostSubscriptions(
                    network,
                    engine.threads(),
                    replicas,
                    requests,
                    calls,
                    hostCalls,
                    groups,
                    new CommandReader(store, positions));
            this.reads = new HostReads(requests, calls, store, positions, subscriptions);
            this.names = createNames(clock);
            this.condition = new ConditionReporter(engine, replicas);
            this.stateDisks = new StateDiskWatch(engine, lifecycle.directories, replicas);
            this.status =
                    new HostStatus(engine, lifecycle, replicas, copies, recovery::missingReplicas, this::agentProblems);
            this.placement = config.placement() ? new HostPlacement(placementContext(creator), store.records()) : null;
            connect(events, resolver);
            this.clients = startGateway(creator);
            store.releaseRecovered();
            startAgents(clock);
        } catch (LogDbException | TransportException | RuntimeException | Error e) {
            if (running != null) {
                running.close(CompletableFuture.completedFuture(null), List.of(), List::of);
                throw e;
            }
            if (created != null) {
                created.close();
            }
            store.close();
            throw e;
        }
    }

    /** Locks the directory and starts the host. If that fails, nothing is left open. */
    public static HostAssembly open(NodeHostConfig config) {
        DirectoryGuard.Guarded directory = Objects.requireNonNullElseGet(
                        config.directoryGuard(), FileDirectoryGuard::new)
                .guard(config.directory());
        try {
            return new HostAssembly(config, directory);
        } catch (LogDbException e) {
            release(directory);
            throw new FlotillaException.BadDirectory(String.valueOf(e.getMessage()), e);
        } catch (TransportException e) {
            release(directory);
            throw new FlotillaException.InvalidRequest(String.valueOf(e.getMessage()), e);
        } catch (RuntimeException | Error e) {
            release(directory);
            throw e;
        }
    }

    private static LogDb openStore(NodeHostConfig config) throws LogDbException {
        LogDb opened = config.logDb().open(config.directory().resolve("log"));
        try {
            if (opened.records().isEmpty()) {
                DirectoryOwner.requireUnownedSharedStore(config);
            }
            return opened;
        } catch (RuntimeException | Error e) {
            opened.close();
            throw e;
        }
    }

    private void connect(HostEvents events, @Nullable ReplicaResolver resolver) {
        ReplicaJoins joins = new ReplicaJoins(engine, lifecycle, resolver);
        events.connect(engine, catalog, lifecycle, joins, new GroupCallServer(requests, config.placement()), hostCalls);
    }

    private ClientGateway startGateway(GroupCreator creator) {
        MissingGroups missing =
                new MissingGroups(engine.network(), requests, creator, groupRegistry(), config.resolver());
        ClientGateway gateway = new ClientGateway(new GatewayContext(
                config,
                engine.network(),
                engine.threads(),
                engine.workers(),
                replicas,
                requests,
                calls,
                hostCalls,
                subscriptions,
                missing));
        gateway.start(transport);
        return gateway;
    }

    private CallerNames createNames(Clock clock) {
        return new CallerNames(
                new NameCalls(
                        requests,
                        (service, request, timeout) -> hostCalls.call(config.hostId(), service, request, timeout),
                        calls::nextToken),
                new TaskLoop("named-files", clock, engine.threads()::startAgent),
                sessions::proposeInOrder,
                (groupId, query, timeout) ->
                        HostReads.asBytes(calls.read(groupId, query, ReadRequest.READ_INDEX, timeout)),
                sessions::onDestroyed);
    }

    private HostGroups createGroups(GroupCreator creator) {
        return new HostGroups(
                engine,
                requests,
                catalog,
                replicas,
                lifecycle,
                calls,
                inactiveMembers,
                new ConsistencyChecks(
                        engine.network(),
                        engine.threads(),
                        engine.health(),
                        requests,
                        calls,
                        hostCalls,
                        new Verdicts(engine, catalog, replicas, hostCalls)),
                creator,
                recovery.rebuilds,
                this::groupRegistry);
    }

    private GroupCreator createGroupCreator(@Nullable ReplicaResolver resolver) {
        hostCalls.register(BootstrapService.SERVICE, new BootstrapService(engine, catalog, lifecycle, resolver)::serve);
        BootstrapGuard guard = new BootstrapGuard(engine.network(), transport, requests, lifecycle, hostCalls);
        hostCalls.register(BootstrapGuard.SERVICE, guard::serve);
        return new GroupCreator(engine.network(), lifecycle, calls, hostCalls, guard);
    }

    private ReplicaRecovery createRecovery(HostEvents events, @Nullable ReplicaResolver resolver) {
        boolean deletesState = RecoveryContext.implementsDeleteState(config.resolver());
        ReplicaRecovery created = new ReplicaRecovery(
                new RecoveryContext(
                        engine.network(),
                        engine.threads(),
                        engine.health(),
                        engine.workers(),
                        engine.destroyedGroups(),
                        engine.groupLog(),
                        engine.snapshots(),
                        replicas,
                        lifecycle,
                        requests,
                        calls,
                        hostCalls,
                        copies,
                        resolver,
                        deletesState),
                store.records());
        events.setInactiveReplicas(created.failed::onMessage, created.failed::onDestroyed);
        return created;
    }

    private void startAgents(Clock clock) {
        // A custom runner, such as the simulator, observes the host directly and needs no log of its changes.
        if (config.agentRunner() == null || config.listener() != null) {
            ReplicaResolver resolver = config.resolver();
            HostLog log = new HostLog(
                    config.hostId(), resolver == null ? Long::toString : resolver::groupName, clock.nanoTime());
            startAgent(new HostMonitor(
                    engine.health(), engine.destroyedGroups(), transport, replicas, clock, log, config.listener()));
        }
        startAgent(condition);
        agents.add(engine.startPeerExpiry(this::neededMembers));
        LeaderBalancing balancing = config.leaderBalancing();
        if (balancing != null || placement != null) {
            startAgent(new LeaderBalancer(
                    balancing, engine, replicas, requests, () -> placement == null ? null : placement.cached()));
        }
        if (placement != null) {
            startAgent(placement.start());
        }
        Path stateDirectory = config.stateDirectory();
        if (stateDirectory != null) {
            lifecycle.directories.addRoot(stateDirectory);
        }
        lifecycle.directories.setRootListener(stateDisks::start);
        recovery.start();
    }

    private void startAgent(EngineAgent agent) {
        agents.add(engine.threads().startAgent(agent));
    }

    /** A replica that is being rebuilt has no membership, and needs its former members to join again. */
    private Predicate<String> neededMembers() {
        boolean rebuilds = !recovery.rebuilds.begunGroups().isEmpty();
        Set<String> members = new CurrentMembers(catalog, replicas).hosts();
        return host -> members.contains(host)
                || (rebuilds && engine.network().addresses().contains(host));
    }

    private PlacementContext placementContext(GroupCreator creator) {
        return new PlacementContext(
                engine.network(),
                engine.threads(),
                engine.health(),
                engine.workers(),
                engine.destroyedGroups(),
                engine.snapshots(),
                replicas,
                lifecycle,
                requests,
                calls,
                hostCalls,
                groups,
                inactiveMembers,
                recovery.failed,
                catalog,
                creator,
                config.resolver(),
                Objects.requireNonNullElse(config.leaderBalancing(), LeaderBalancing.DEFAULT));
    }

    private @Nullable Placement placement() {
        return placement;
    }

    private @Nullable GroupRegistry groupRegistry() {
        return placement == null ? null : placement.registry();
    }

    private List<Problem> agentProblems() {
        return Stream.of(
                        condition.problems(),
                        stateDisks.problems(),
                        lifecycle.cleanup.problems(),
                        copies.problems(),
                        recovery.rebuilds.postponed(),
                        placement == null ? List.<Problem>of() : placement.problems())
                .flatMap(List::stream)
                .toList();
    }

    public int maxMessageBytes() {
        return config.maxMessageBytes();
    }

    public long maxBytesInMemory() {
        return engine.memory().budget().limitBytes();
    }

    public HostInfo info() {
        List<GroupInfo> infos = new ArrayList<>();
        var counters = new TreeMap<>(engine.counters());
        replicas.all().forEach(handle -> {
            infos.add(handle.info());
            counters.merge("sessions", (long) handle.machine().sessionCount(), Long::sum);
        });
        return new HostInfo(
                config.deployment(),
                config.hostId(),
                transport.localAddress(),
                engine.network().identity().storeIncarnation(),
                infos,
                new TreeMap<>(transport.connections()),
                store.info(),
                counters,
                clients.addGauges(engine.gauges()),
                engine.network().links().info(),
                engine.logBudget().info(),
                stateDisks.info(),
                copies.underReplicated().size());
    }

    public void awaitClosed() throws InterruptedException {
        closed.await();
    }

    /** Fails once the host is closing, because {@link #close} then runs its own drain. */
    public CompletableFuture<List<Long>> drain(long timeoutNs) {
        try {
            lifecycle.requireOpen();
        } catch (FlotillaException.Stopped e) {
            return CompletableFuture.failedFuture(e);
        }
        return engine.workers().drain(timeoutNs);
    }

    /** Does nothing once the host is closing, so that it cannot end the drain of {@link #close}. */
    public void openReserve(long durationNs) {
        stateDisks.openReserve(durationNs);
    }

    public void undrain() {
        if (!lifecycle.isClosed()) {
            engine.workers().undrain();
        }
    }

    /**
     * Drains and stops the host, or waits for the thread that is already doing so. An interrupt does not cut this
     * short.
     */
    public void close() {
        Thread first = closingThread.compareAndExchange(null, Thread.currentThread());
        if (first == null) {
            shutDown();
        } else if (!first.equals(Thread.currentThread())) {
            // Only other threads wait: a callback on the closing thread would wait for itself.
            Uninterruptible.await(engine.network().clock(), Limits.MAX_TIMEOUT.toMillis(), this::awaitClosed);
        }
    }

    private boolean awaitClosed(long timeoutMs) {
        try {
            return closed.await(timeoutMs, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private void shutDown() {
        lifecycle.slots.close();
        boolean interrupted = Thread.interrupted();
        try {
            agents.forEach(agent -> agent.stop(AGENT_STOP_MS));
            recovery.close(AGENT_STOP_MS);
            stateDisks.close(AGENT_STOP_MS);
            subscriptions.close(AGENT_STOP_MS);
            if (catalog.isEmpty()) {
                engine.announceLeaving();
            }
            List<Runnable> closing = new ArrayList<>();
            for (ReplicaHandle handle : replicas.all()) {
                handle.machine().stopSaving();
                closing.add(() -> {
                    var unused = MachineOpener.release(handle);
                });
            }
            if (engine.close(lifecycle.slots.startsEnded(), closing, lifecycle.starter::unsavedRecords)) {
                release(directory);
            }
        } finally {
            clients.close(AGENT_STOP_MS);
            names.close(AGENT_STOP_MS);
            lifecycle.slots.abandonStops();
            closed.countDown();
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private static void release(DirectoryGuard.Guarded directory) {
        try {
            directory.release();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot release the lock of the data directory", e);
        }
    }
}
