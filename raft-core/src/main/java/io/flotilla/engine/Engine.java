package io.flotilla.engine;

import io.flotilla.ClusterGuard;
import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.codec.Handshake;
import io.flotilla.codec.HostMessage;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.Limits;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.engine.flow.PeerLinks;
import io.flotilla.engine.identity.AddressBook;
import io.flotilla.engine.identity.DestroyedGroups;
import io.flotilla.engine.identity.HostIdentity;
import io.flotilla.engine.identity.PeerIncarnations;
import io.flotilla.engine.identity.RecordKeys;
import io.flotilla.engine.identity.RefusedHosts;
import io.flotilla.engine.log.LogBudget;
import io.flotilla.engine.log.LogReader;
import io.flotilla.engine.log.LogWriter;
import io.flotilla.engine.log.StoreStall;
import io.flotilla.engine.runtime.BackgroundThreads;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.engine.runtime.MemoryShares;
import io.flotilla.engine.runtime.SnapshotThreads;
import io.flotilla.engine.runtime.StartWatch;
import io.flotilla.engine.runtime.TaskPool;
import io.flotilla.engine.runtime.ThreadRunner;
import io.flotilla.engine.snapshot.SnapshotResources;
import io.flotilla.engine.worker.ActiveReplicas;
import io.flotilla.engine.worker.Control;
import io.flotilla.engine.worker.Gauges;
import io.flotilla.engine.worker.GroupEvents;
import io.flotilla.engine.worker.WorkerEvent;
import io.flotilla.replica.Completions;
import io.flotilla.report.GroupLog;
import io.flotilla.request.LeaderCalls;
import io.flotilla.request.Measurements;
import io.flotilla.request.MessageLimits;
import io.flotilla.request.OutOfMemoryExit;
import io.flotilla.request.RequestMemory;
import io.flotilla.snapshot.HostSnapshots;
import io.flotilla.snapshot.MeteredWork;
import io.flotilla.snapshot.SnapshotMeter;
import io.flotilla.spi.AgentRunner;
import io.flotilla.spi.Clock;
import io.flotilla.spi.EngineAgent;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.RandomSource;
import io.flotilla.spi.Transport;
import io.flotilla.spi.TransportException;
import io.flotilla.spi.WriteBatch;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates and connects a host's step workers, log writer, log reader, apply workers and transport. Thread safe. */
public final class Engine {
    private static final Logger LOG = LoggerFactory.getLogger(Engine.class);

    /**
     * By role: why an agent from {@link #startAgent} has died. The holders exist in advance, because the heap may be
     * full then.
     */
    private final Map<String, AtomicReference<@Nullable Throwable>> agentFailures = new ConcurrentSkipListMap<>();

    private static final long SLOW_STORE_MS = 1_000;

    private final EngineContext context;
    private final LogDb store;
    private final Transport transport;
    private final PeerLinks links;
    private final HostIdentity identity;
    private final PeerIncarnations incarnations;
    private final RollbackDetector rollbackDetector;
    private final LogWriter logWriter;
    private final LogReader logReader;
    private final RequestMemory memory;
    private final TaskPool applyPool;
    private final TaskPool readPool;
    private final TaskPool callbackPool;
    private final SnapshotThreads snapshotThreads;
    private final HostSnapshots snapshots;
    private final SnapshotResources transfers;
    private final AgentRunner threads;
    /** Whether user code runs on its own threads, not on the step workers. */
    private final boolean hasApplyThreads;

    private final StepWorkers workers;
    private final List<AgentRunner.Running> stepRuns = new ArrayList<>();
    private final List<AgentRunner.Running> storeRuns = new ArrayList<>();
    private final PeerRecords peerRecords;
    private final InboundDispatcher dispatcher;

    private final Clock clock;

    private final AddressBook addresses;
    private final DestroyedGroups destroyed;
    private final Measurements metrics;
    private final boolean joinsUntilBootstrap;

    private final JoinRecord joinRecord;
    private final ThreadWatch watch;
    private final @Nullable ClusterGuard clusterGuard;
    private volatile boolean hasHadReplica;

    /**
     * Creates and starts all parts. Blocks for the first commit of a new store, and to bind the address.
     *
     * @throws LogDbException if the store cannot be written
     * @throws TransportException if the address cannot be bound
     */
    public Engine(
            NodeHostConfig config,
            LogDb store,
            Transport transport,
            Clock clock,
            RandomSource random,
            GroupEvents events)
            throws LogDbException, TransportException {
        this.store = store;
        this.transport = transport;
        this.clock = clock;
        this.clusterGuard = config.clusterGuard();
        this.metrics = new Measurements(config.metrics(), clock);
        this.destroyed = new DestroyedGroups(store.records());
        this.hasHadReplica = store.records().keySet().stream()
                .anyMatch(key -> RecordKeys.isGroupKey(key) || RecordKeys.isRemovedKey(key));
        this.joinsUntilBootstrap = config.resolver() != null && config.joining() == null;
        this.workers = new StepWorkers(transport);
        boolean hasJoined = HostIdentity.hasJoined(store.records());
        this.identity = establishIdentity(config, store, random);
        identity.recordAddress(store, config.listenAddress());
        this.incarnations = HostIdentity.readIncarnations(store.records(), identity, config.applicationVersion());
        this.joinRecord = new JoinRecord(identity, workers, hasJoined, Objects.equals(config.joining(), true));
        long processIncarnation = random.nextLong();
        this.rollbackDetector = new RollbackDetector(
                workers,
                incarnations,
                joinRecord,
                transport,
                identity,
                store.records(),
                processIncarnation,
                clock.nanoTime());
        LogDb log = InternalLimits.Source.of(config.agentRunner()).wrap(store);
        this.logWriter = new LogWriter(log, clock, workers::postToAll, rollbackDetector, metrics);
        this.logReader = new LogReader(log, clock);
        EngineConfig engine = config.engine();
        this.memory = new RequestMemory(engine.maxBytesInMemory(), clock);
        long stuckNs = TimeUnit.MILLISECONDS.toNanos(engine.stuckAfterMs());
        this.applyPool = new TaskPool("apply", engine.applyWorkers(), stuckNs, clock);
        this.readPool = new TaskPool("read", engine.readWorkers(), stuckNs, clock);
        this.callbackPool = new TaskPool("callback", engine.applyWorkers(), stuckNs, clock);
        this.snapshots = HostSnapshots.of(config);
        this.snapshotThreads = new SnapshotThreads(engine.applyWorkers(), clock);
        this.transfers = createTransfers(config);
        this.addresses = new AddressBook(
                config.hostId(), config.advertisedAddress(), transport, config.addresses(), store.records());
        this.links = new PeerLinks(transport, clock, MemoryShares.inboundFrames(engine), processIncarnation);
        this.context = createContext(config, random, events);
        workers.create(context);
        this.watch = new ThreadWatch(context, workers.all(), stepRuns);
        this.peerRecords = new PeerRecords(incarnations, addresses, rollbackDetector, workers, links);
        this.dispatcher = new InboundDispatcher(this, peerRecords, processIncarnation);
        rollbackDetector.persistOpening(store);
        attachGuard();
        transport.start(dispatcher);
        AgentRunner configured = config.agentRunner();
        this.threads = configured != null ? configured : new ThreadRunner(clock, "flotilla-" + config.hostId());
        this.hasApplyThreads = !engine.applyWithStep();
        startAgents(engine, configured == null);
    }

    private static HostIdentity establishIdentity(NodeHostConfig config, LogDb store, RandomSource random)
            throws LogDbException {
        HostIdentity identity =
                HostIdentity.establish(store, config.directory(), config.deployment(), config.hostId(), random);
        ClusterGuard guard = config.clusterGuard();
        if (guard != null) {
            guard.checkStore(identity.storeIncarnation());
        }
        return identity;
    }

    private SnapshotResources createTransfers(NodeHostConfig config) {
        return new SnapshotResources(
                config.snapshotLimits(),
                MemoryShares.snapshotChunks(config.engine()),
                InternalLimits.of(config.agentRunner()).smallFileBytes(),
                snapshots,
                config.directory().resolve("saving"),
                clock);
    }

    private void attachGuard() {
        if (clusterGuard != null) {
            clusterGuard.setListener(this::onGuardChanged);
            disableIfSuperseded();
        }
    }

    private void onGuardChanged() {
        if (!disableIfSuperseded()) {
            addresses.reconnect();
        }
    }

    private boolean disableIfSuperseded() {
        String failure = guardFailure();
        if (failure != null) {
            workers.postToAll(new WorkerEvent.HostDisabled(failure));
        }
        return failure != null;
    }

    private @Nullable String guardFailure() {
        return clusterGuard == null ? null : clusterGuard.failure();
    }

    private EngineContext createContext(NodeHostConfig config, RandomSource random, GroupEvents events) {
        EngineConfig engine = config.engine();
        return new EngineContext(
                engine,
                InternalLimits.of(config.agentRunner()),
                new MessageLimits(config.maxMessageBytes()),
                clock,
                random,
                transport,
                links,
                logWriter,
                logReader,
                applyPool,
                readPool,
                callbackPool,
                snapshotThreads,
                BackgroundThreads.forHashes(clock),
                BackgroundThreads.forCleanup(clock),
                new StartWatch(),
                transfers,
                new Completions(config.completionExecutor()),
                new StoreStall(engine.stepWorkers()),
                memory,
                new LogBudget(engine, InternalLimits.of(config.agentRunner()), store::capacity),
                incarnations,
                rollbackDetector::sendStorePosition,
                host -> !rollbackDetector.isTrusted(host),
                events,
                addresses,
                destroyed,
                metrics,
                new GroupLog(clock),
                new AtomicReference<>(LeaderCalls.NONE));
    }

    private void startAgents(EngineConfig config, boolean mayHost) {
        AgentRunner loop = config.hostOnEventLoop() && mayHost ? transport.eventLoopRunner() : null;
        AgentRunner.Running writer = threads.start(logWriter, watch);
        logWriter.setAgentHandle(writer);
        AgentRunner.Running reader = threads.start(logReader, watch);
        logReader.setAgentHandle(reader);
        storeRuns.add(writer);
        storeRuns.add(reader);
        applyPool.start(threads, watch);
        if (hasApplyThreads) {
            readPool.start(threads, watch);
            callbackPool.start(threads, watch);
        }
        snapshotThreads.start(threads, watch);
        context.hashThreads().start(threads, watch);
        context.cleanupThreads().start(threads, watch);
        transfers.start(threads, watch);
        for (StepWorker worker : workers.all()) {
            AgentRunner.Running run = (loop != null ? loop : threads).start(worker, watch);
            stepRuns.add(run);
            worker.setAgentHandle(run::wake);
        }
        if (mayHost) {
            watch.start(threads);
        }
    }

    /** Starts an agent that the engine does not depend on. Its failure is only logged and reported in health. */
    public AgentRunner.Running startAgent(EngineAgent agent) {
        AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
        agentFailures.put(agent.roleName(), failure);
        return threads.start(agent, (dead, cause) -> {
            OutOfMemoryExit.check(cause);
            failure.set(cause);
            LOG.error("agent {} died", dead.roleName(), cause);
        });
    }

    /**
     * Starts the agent that forgets peers.
     *
     * @param members tells which hosts the replicas of this host need at present
     */
    public AgentRunner.Running startPeerExpiry(Supplier<Predicate<String>> members) {
        return startAgent(new PeerExpiry(this, peerRecords, members));
    }

    /** Describes each agent from {@link #startAgent} that has died. The replicas continue without it. */
    public List<String> describeDeadAgents() {
        return agentFailures.entrySet().stream()
                .filter(agent -> agent.getValue().get() != null)
                .map(dead -> "the " + dead.getKey() + " thread died ("
                        + dead.getValue().get() + "); restart this host")
                .toList();
    }

    /** Call before a replica starts. */
    public void onReplicaStarting() {
        hasHadReplica = true;
    }

    boolean hasHadReplica() {
        return hasHadReplica;
    }

    /** Records that this host waits for an invitation to the group. */
    public void expectInvitation(long groupId) {
        joinRecord.set();
        workers.of(groupId).submit(new Control.Expect(groupId));
    }

    /**
     * Persists that peers have invited this store, or accepted it in place of a lost store. Peers then keep accepting
     * this host's handshake, even when all of the host's remaining replicas are initial members.
     */
    public void onJoined() {
        joinRecord.persist();
    }

    /**
     * Records that this host runs an initial member of a group whose other initial members are on {@code otherHosts}.
     */
    public void onBootstrapped(long groupId, List<String> otherHosts) {
        rollbackDetector.onBootstrapped(groupId, otherHosts);
    }

    /** Undoes {@link #onBootstrapped} for an initial member that is deleted while it waits. */
    public void onBootstrapAbandoned(long groupId) {
        rollbackDetector.onBootstrapAbandoned(groupId);
    }

    /** Tells the peers that this host is closing and has never had a replica, so that they can forget it. */
    public void announceLeaving() {
        workers.broadcast(new HostMessage.Leaving(dispatcher.processIncarnation()));
    }

    /** Whether the host is disabled because its data belongs to a second cluster, or to an earlier generation. */
    public boolean isSplitBrain() {
        return rollbackDetector.isSplitBrain() || guardFailure() != null;
    }

    /**
     * Whether peers may accept this host's log store although they have persisted a different store incarnation for
     * this host.
     */
    boolean mayReplacePinnedStore() {
        return joinRecord.isSet() || (joinsUntilBootstrap && !rollbackDetector.hasBootstrapped());
    }

    public @Nullable ClusterGuard clusterGuard() {
        return clusterGuard;
    }

    public StepWorkers workers() {
        return workers;
    }

    public PeerLinks links() {
        return links;
    }

    GroupEvents events() {
        return context.events();
    }

    public RefusedHosts refusedHosts() {
        return incarnations.refused();
    }

    public Clock clock() {
        return clock;
    }

    /** The handshake's feature bits for hibernation and for support (relying on pulses instead of heartbeats). */
    long livenessFeatures() {
        return context.config().hibernation()
                ? Handshake.HIBERNATION | (context.limits().support() ? Handshake.SUPPORT : 0)
                : 0;
    }

    public MessageLimits messageLimits() {
        return context.messageLimits();
    }

    /** The handshake's feature bits that the simulator omits to imitate an older release. */
    long recentFeatures() {
        return context.limits().support()
                ? Handshake.LONG_SESSION_COMMANDS
                        | Handshake.SUBSCRIPTIONS
                        | Handshake.FLOW_CONTROL
                        | Handshake.LAG_REPORTS
                        | Handshake.MEMBER_NOTICES
                        | Handshake.RESERVE_PROPOSALS
                        | Handshake.BOOTSTRAP_CHECKS
                : 0;
    }

    public Measurements metrics() {
        return metrics;
    }

    /** Whether invitations wait for a thread. */
    public boolean hasQueuedOpenings() {
        return transfers.hasQueuedOpenings();
    }

    public DestroyedGroups destroyedGroups() {
        return destroyed;
    }

    /** Runs the start of a new replica, which may block; false if the queue is full or the host is closing. */
    public boolean runBlocking(Runnable work) {
        return transfers.submitOpening(work);
    }

    /** Queues a start that may restore a snapshot; false if the queue is full or the host is closing. */
    public boolean runRestore(MeteredWork start) {
        return transfers.submitRecovery(start);
    }

    /** Reports the start in health while it makes no progress. */
    public void beginStart(long groupId, SnapshotMeter meter) {
        context.starts().begin(groupId, meter, context.clock().nanoTime());
        workers.get(0).wake(); // a worker without replicas has no deadline
    }

    public void endStart(long groupId, SnapshotMeter meter) {
        context.starts().end(groupId, meter);
    }

    /** Queues the hash of a consistency check; false if the queue is full or the host is closing. */
    public boolean runHash(Runnable hash) {
        return context.hashThreads().offer(hash);
    }

    /** Queues the deletion of a replica's state; false if the queue is full or the host is closing. */
    public boolean runCleanup(Runnable cleanup) {
        return context.cleanupThreads().offer(cleanup);
    }

    /** Runs a computation on an apply thread, or on the calling thread if the pool is full or stopped. */
    public void runOnPool(Runnable work) {
        if (!applyPool.offer(work)) {
            work.run();
        }
    }

    /** Completes callers' futures on a thread for user code, or on the calling thread if there is none. */
    public void runCallback(Runnable completing) {
        if (!context.completions().trySubmit(completing) && !(hasApplyThreads && callbackPool.offer(completing))) {
            completing.run();
        }
    }

    /** The highest application version that this host can apply. */
    public int applicationVersion() {
        return Handshake.applicationVersion(incarnations.ownFeatures());
    }

    public HostIdentity identity() {
        return identity;
    }

    public HostSnapshots snapshots() {
        return snapshots;
    }

    public GroupLog groupLog() {
        return context.groupLog();
    }

    public InternalLimits limits() {
        return context.limits();
    }

    /** The memory budget for the proposals of all groups. */
    public RequestMemory memory() {
        return memory;
    }

    public PeerIncarnations incarnations() {
        return incarnations;
    }

    RollbackDetector rollbackDetector() {
        return rollbackDetector;
    }

    /** True while the log store has no space. */
    public boolean isStoreFull() {
        return logWriter.isFull();
    }

    /** Why this host is disabled; null while it is active. */
    public @Nullable String failure() {
        String breakdown = fatalFailure();
        String refusal = breakdown != null ? breakdown : guardFailure();
        return refusal != null ? refusal : rollbackDetector.rollbackReason();
    }

    /**
     * Why no replica can be started; null if replicas can be started. A rollback of the log store is not fatal: the
     * replicas start, but stay disabled.
     */
    public @Nullable String fatalFailure() {
        String failure = watch.failure();
        return failure != null ? failure : logWriter.fenceReason();
    }

    public void setLeaderCalls(LeaderCalls calls) {
        context.leaderCalls().set(calls);
    }

    /** Whether this host should be given leaderships: a leader with a full or stalled store blocks its group. */
    public boolean acceptsLeaders() {
        return !workers.isDraining() && failure() == null && !isStoreBlocked();
    }

    /** Whether the log store is full, or has left a write waiting for a second. */
    public boolean isStoreBlocked() {
        return isStoreFull() || pendingWriteAgeMs() >= SLOW_STORE_MS;
    }

    /** See {@link LogWriter#takeShortestCommitNs}. */
    public long takeShortestFlushNs() {
        return logWriter.takeShortestCommitNs();
    }

    /** Makes the log store flush, so that an idle disk is measured too. The write changes nothing. */
    public void probeStore(Runnable whenDurable) {
        workers.saveRecord(identity.recordWrite(), whenDurable);
    }

    /** How long the oldest pending write has waited for the log store, in milliseconds; 0 while the disk is full. */
    public long pendingWriteAgeMs() {
        return TimeUnit.NANOSECONDS.toMillis(Math.max(
                logWriter.currentCommitAgeNs(),
                isStoreFull() ? 0 : context.storeStall().longestNs()));
    }

    /** Describes each call into user code that has not returned in time. */
    public List<String> describeStuckCalls() {
        List<String> text = applyPool.describeStuckTasks();
        text.addAll(readPool.describeStuckTasks());
        text.addAll(callbackPool.describeStuckTasks());
        text.addAll(context.cleanupThreads().describeStuckTasks());
        text.addAll(snapshotThreads.pool().describeStuckTasks());
        text.addAll(context.hashThreads().describeStuckTasks());
        long stalledNs = TimeUnit.MILLISECONDS.toNanos(context.config().stuckAfterMs());
        text.addAll(snapshotThreads.pool().describeStalledTasks(stalledNs));
        text.addAll(transfers.describeStuckTasks(stalledNs));
        text.addAll(context.starts().describeStalledStarts(stalledNs));
        return text;
    }

    /** The counters of all workers since the host was opened, by name. */
    public SortedMap<String, Long> counters() {
        SortedMap<String, Long> all = new TreeMap<>();
        for (StepWorker worker : workers.all()) {
            worker.counters().addTo(all);
        }
        all.put("frames_dropped_inbound", dispatcher.framesDropped());
        return all;
    }

    /** The non-zero gauges of pending work, by name. Step workers update their gauges about once a second. */
    public SortedMap<String, Long> gauges() {
        Gauges all = new Gauges();
        for (StepWorker worker : workers.all()) {
            worker.counters().gauges().published().forEach(all::add);
        }
        all.add("memory_lent_bytes", memory.budget().reservedBytes());
        all.add("credit_held_bytes", links.heldCreditBytes());
        all.add("user_work", applyPool.queuedCount() + readPool.queuedCount() + callbackPool.queuedCount());
        all.publish();
        return all.published();
    }

    public LogBudget logBudget() {
        return context.logBudget();
    }

    public AddressBook addresses() {
        return addresses;
    }

    /**
     * Waits for a future of this engine. Blocks; not for engine threads.
     *
     * @throws FlotillaException the failure of the future, or {@code DeadlineExceeded} after a timeout or an
     *     interrupt; the interrupt flag stays set
     */
    public <T> T await(CompletableFuture<T> answer, Duration timeout) {
        if (!threads.await(answer, timeout.toMillis())) {
            throw new FlotillaException.DeadlineExceeded(
                    Outcome.UNKNOWN,
                    Thread.currentThread().isInterrupted()
                            ? "the calling thread was interrupted"
                            : "timed out after " + timeout);
        }
        try {
            return answer.join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof FlotillaException known) {
                throw known;
            }
            throw e;
        }
    }

    /**
     * Transfers the leaderships, closes the state machines with {@code lastWork}, fails pending calls, and closes the
     * store. Blocks while state machines keep closing; a step that hangs is abandoned.
     *
     * @param lastRecords the records of updates that have ended too late for the step workers to write them
     * @return false if a thread that uses the store did not stop; the store then stays open, and the directory must
     *     stay locked
     */
    public boolean close(
            CompletableFuture<?> starts, List<Runnable> lastWork, Supplier<List<WriteBatch.RecordWrite>> lastRecords) {
        EngineShutdown shutdown =
                new EngineShutdown(context, threads, ActiveReplicas.stoppedError("host " + identity.hostId()));
        shutdown.awaitStarts(starts);
        setLeaderCalls(LeaderCalls.NONE); // a closing host can store no results
        shutdown.awaitDrain(
                CompletableFuture.allOf(workers.saveClocks(), workers.drain(Limits.MAX_TIMEOUT.toNanos(), false)));
        boolean ended = shutdown.stopThread(watch::stop);
        ended &= shutdown.stopAgents(stepRuns);
        shutdown.closeTransport();
        shutdown.stopUserCode(lastWork);
        shutdown.failCalls(workers.all());
        context.groupLog().flush();
        ended &= shutdown.stopAgents(storeRuns);
        if (ended && failure() == null) {
            ended = shutdown.saveRecords(store, lastRecords.get());
        }
        if (!ended) {
            LOG.error("a thread did not stop in time; the log store stays open, and its directory locked, until"
                    + " the process exits");
            return false;
        }

        shutdown.closeStore(store);
        return true;
    }
}
