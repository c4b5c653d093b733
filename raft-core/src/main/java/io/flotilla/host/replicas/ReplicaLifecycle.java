package io.flotilla.host.replicas;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.ReplicaResolver;
import io.flotilla.codec.StoredRecord.RemovedRecord;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.engine.Engine;
import io.flotilla.engine.identity.RecordKeys;
import io.flotilla.engine.worker.Control;
import io.flotilla.host.replicas.ReplicaSlot.State;
import io.flotilla.model.Membership;
import io.flotilla.model.ReplicaKey;
import io.flotilla.placement.Placement;
import io.flotilla.raft.InitialState;
import io.flotilla.replica.Completions;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.request.Futures;
import io.flotilla.rsm.WitnessMachine;
import io.flotilla.snapshot.SnapshotMeter;
import io.flotilla.spi.WriteBatch.RecordWrite;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StopSignal;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import org.agrona.collections.Long2ObjectHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts and stops the replicas of a host. Thread safe.
 *
 * <p>A group has a {@link ReplicaSlot} from its start until its last state machine is released, and cannot be started
 * again in that time. So two state machine instances of one replica never overlap. User code runs outside the lock, so
 * a slow state machine delays only its own group.
 */
public final class ReplicaLifecycle {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaLifecycle.class);
    /** How long a start waits for the removed or failed replica that it replaces. */
    private static final Duration RELEASE_TIMEOUT = Duration.ofSeconds(10);

    private static final CompletableFuture<@Nullable Void> DONE = CompletableFuture.completedFuture(null);

    private final String hostId;
    private final Engine engine;
    private final ReplicaCatalog catalog;
    public final ReplicaStarter starter;
    public final ReplicaRestarts restarts;
    public final StateDirectories directories;
    private final @Nullable ReplicaResolver resolver;
    final StateCleanup cleanup;
    private final StartFailures failures;
    private final Completions completions;
    private final LocalReplicas replicas;
    /** Guards {@link #slots} and their states. {@link ReplicaJoins} and {@link ReplicaRestarts} share it. */
    final Object lock = new Object();

    final Long2ObjectHashMap<ReplicaSlot> slots = new Long2ObjectHashMap<>();
    private volatile boolean closed;
    private volatile boolean registryEnabled;

    public ReplicaLifecycle(
            NodeHostConfig config,
            Engine engine,
            ReplicaCatalog catalog,
            LocalReplicas replicas,
            @Nullable ReplicaResolver resolver) {
        this.hostId = config.hostId();
        this.engine = engine;
        this.catalog = catalog;
        this.directories = new StateDirectories(config.directory(), engine, catalog);
        this.starter = new ReplicaStarter(config, engine, catalog, directories);
        this.replicas = replicas;
        this.restarts = new ReplicaRestarts(this, engine, catalog, replicas);
        this.resolver = resolver;
        this.completions = new Completions(config.completionExecutor());
        this.failures = new StartFailures(engine.clock());
        this.cleanup = new StateCleanup(resolver, directories, engine);
        catalog.pendingCleanups().forEach(this::resumeCleanup);
    }

    /** Repeats the cleanup of an earlier process. The group's slot stays occupied until that is done. */
    private void resumeCleanup(ReplicaKey key) {
        ReplicaSlot slot = new ReplicaSlot(WitnessMachine.FACTORY, null);
        CompletableFuture<@Nullable Void> stopped = slot.beginStopping();
        synchronized (lock) {
            slots.put(key.groupId(), slot);
        }
        var unused = cleanup.start(key).thenRun(() -> {
            synchronized (lock) {
                slots.remove(key.groupId());
            }
            stopped.complete(null);
        });
    }

    /** Starts a replica, or waits for an invitation to join. Blocks while the state machine opens. */
    public void start(GroupConfig group, StateMachineFactory factory) {
        start(group, factory, null, null);
    }

    /**
     * Starts an initial member. {@code registered} is the initial membership from the registry, which names the stores.
     */
    public void startRegistered(GroupConfig group, StateMachineFactory factory, Membership registered) {
        start(group, factory, null, registered);
    }

    /** From now on, refuses to bootstrap groups that the registry has not created. */
    public void onRegistryEnabled() {
        registryEnabled = true;
    }

    public boolean isRegistryEnabled() {
        return registryEnabled;
    }

    public void requireBootstrapAllowed(long groupId) {
        if (needsRegistry(groupId)) {
            throw registryEnabledError(groupId);
        }
    }

    public boolean needsRegistry(long groupId) {
        return registryEnabled && groupId != Placement.METADATA_GROUP;
    }

    /** Applies {@link StartRule} to this host's records. {@code groupUid} is 0 if it is not known yet. */
    public StartRule.Decision decide(StartRule.Origin origin, long groupId, long replicaId, long groupUid) {
        StartRule.Records records = engine.destroyedGroups().contains(groupId)
                ? StartRule.Records.DESTROYED
                : catalog.recordsOf(groupId, replicaId, groupUid);
        return StartRule.decide(origin, records, needsRegistry(groupId));
    }

    private void throwIfRefused(StartRule.Decision decision, long groupId) {
        switch (decision) {
            case START, AWAIT_INVITATION -> {}
            case REFUSE_DESTROYED -> throw new FlotillaException.GroupDestroyed(Outcome.NOT_APPLIED, groupId);
            case REFUSE_EXISTING ->
                throw new FlotillaException.InvalidRequest(
                        "group " + groupId + " already has a replica on this host; import under another group id");
            case REFUSE_REMOVED ->
                throw new FlotillaException.InvalidRequest("replica " + catalog.highestRemovedReplicaId(groupId)
                        + " of group " + groupId + " was removed from this host; rejoin with GroupConfig.joining");
            case REFUSE_UNKNOWN -> throw ReplicaStarter.neverStarted(groupId);
            case REFUSE_UNREGISTERED -> throw registryEnabledError(groupId);
        }
    }

    public static FlotillaException registryEnabledError(long groupId) {
        return new FlotillaException.InvalidRequest(
                "group " + groupId
                        + " cannot be bootstrapped with chosen members, because the group registry is on; use Groups.create(groupId, timeout)");
    }

    /** As the other start methods; a new group starts from {@code imported} if a file is given. */
    public void start(
            GroupConfig group, StateMachineFactory factory, @Nullable Path imported, @Nullable Membership registered) {
        start(group, factory, imported, registered, new SnapshotMeter());
    }

    void start(
            GroupConfig group,
            StateMachineFactory factory,
            @Nullable Path imported,
            @Nullable Membership registered,
            SnapshotMeter meter) {
        long groupId = group.groupId();
        requireOpen();
        starter.validate(group);
        awaitPredecessor(groupId);
        ReplicaSlot slot = new ReplicaSlot(factory, null);
        CompletableFuture<@Nullable Void> opened;
        synchronized (lock) {
            requireOpen();
            StartRule.Origin origin =
                    registered != null ? StartRule.Origin.ASSIGNED : StartRule.Origin.of(group, imported != null);
            StartRule.Decision decision = decide(origin, groupId, group.replicaId(), 0);
            boolean joins = decision == StartRule.Decision.AWAIT_INVITATION;
            ReplicaSlot before = slots.get(groupId);
            if (before != null
                    && before.resolved
                    && before.state() != State.STOPPING
                    && imported == null
                    && starter.repeatsInvitation(group)) {
                return; // the resolver has already started this replica for an invitation
            }
            if (before != null && (!before.isJoining() || !joins)) {
                throw occupiedError(groupId, before);
            }
            if (before != null && before.state() == State.OPENING) {
                return; // a repeated join whose invitation has already arrived
            }
            if (joins) {
                awaitInvitation(group, factory);
                return;
            }
            throwIfRefused(decision, groupId);
            slots.put(groupId, slot);
            opened = slot.beginOpening();
        }
        engine.beginStart(groupId, meter);
        try {
            StopSignal stop = () -> isCancelled(slot);
            activate(
                    slot,
                    registered == null
                            ? starter.prepare(group, factory, imported, meter, stop)
                            : starter.prepareRegistered(group, registered, factory, imported, meter, stop));
        } catch (RuntimeException | Error e) {
            synchronized (lock) {
                if (slot.state() != State.STOPPING) {
                    slots.remove(groupId);
                }
            }
            if (e instanceof FlotillaException.Unavailable) {
                rememberFactory(groupId, factory);
                onStartFailed(groupId, e);
            }
            throw e;
        } finally {
            engine.endStart(groupId, meter);
            endOpening(slot, opened);
        }
    }

    private void rememberFactory(long groupId, StateMachineFactory factory) {
        ReplicaCatalog.Entry entry = catalog.get(groupId);
        if (entry != null) {
            entry.failedFactory = factory;
        }
    }

    /** The factory of the group's running replica, or of its last start if that failed; null if there is neither. */
    public @Nullable StateMachineFactory factoryOf(long groupId) {
        synchronized (lock) {
            ReplicaSlot slot = slots.get(groupId);
            ReplicaCatalog.Entry entry = catalog.get(groupId);
            if (slot != null && slot.state() != State.STOPPING) {
                return slot.factory;
            }
            return entry == null ? null : entry.failedFactory;
        }
    }

    /**
     * The group's recorded replica; null for none. Its records are written before any that the caller saves afterwards.
     */
    public ReplicaCatalog.@Nullable Entry recorded(long groupId) {
        synchronized (lock) {
            return catalog.get(groupId);
        }
    }

    /** Notes why a recorded replica did not start, unless another start or a stop is in progress. */
    public void onStartFailed(long groupId, Throwable cause) {
        synchronized (lock) {
            if (!slots.containsKey(groupId) && catalog.get(groupId) != null) {
                failures.onOpenFailed(groupId, String.valueOf(cause.getMessage()));
            }
        }
    }

    /** Registers a join that waits for a leader's invitation. Called under the lock. */
    private void awaitInvitation(GroupConfig group, StateMachineFactory factory) {
        ReplicaSlot slot = new ReplicaSlot(factory, group);
        slots.put(group.groupId(), slot);
        replicas.remove(group.groupId());
        engine.expectInvitation(group.groupId());
    }

    private void awaitPredecessor(long groupId) {
        CompletableFuture<@Nullable Void> stopped;
        synchronized (lock) {
            ReplicaSlot slot = slots.get(groupId);
            ReplicaHandle handle = replicas.get(groupId);
            if (slot == null
                    || !(handle == null ? isBeingCleanedUp(groupId, slot) : slot.resumed || handle.isRemoved())) {
                return;
            }
            stopped = release(groupId, slot, handle);
            if (slot.resumed) {
                replicas.remove(groupId);
            }
        }
        cleanup.expedite(groupId);
        try {
            engine.await(stopped, RELEASE_TIMEOUT);
        } catch (FlotillaException.DeadlineExceeded e) {
            throw new FlotillaException.Unavailable(
                    Outcome.NOT_APPLIED,
                    "the previous replica of group " + groupId + " has not stopped yet; try again",
                    e);
        }
    }

    private boolean isBeingCleanedUp(long groupId, ReplicaSlot slot) {
        return slot.state() == State.STOPPING
                && slot.opened().isDone()
                && catalog.get(groupId) == null
                && hasReplicaOrTombstone(groupId);
    }

    private FlotillaException occupiedError(long groupId, ReplicaSlot slot) {
        ReplicaHandle handle = replicas.get(groupId);
        String state;
        if (slot.state() == State.STOPPING) {
            state = "is stopping; wait for the future of stopReplica";
        } else if (handle == null) {
            state = "is already starting or joining; stop it first";
        } else if (handle.status().hasFailed()) {
            state = "is disabled (" + handle.statusText()
                    + "); Groups.resume ends a quarantine, and Groups.rebuild replaces the replica";
        } else {
            state = "is already running; stop it first";
        }
        return new FlotillaException.InvalidRequest("the replica of group " + groupId + " on this host " + state);
    }

    boolean isCancelled(ReplicaSlot slot) {
        return closed || slot.state() == State.STOPPING;
    }

    /** Hands a replica to its worker, unless the replica was stopped while its state machine opened. */
    void activate(ReplicaSlot slot, ReplicaStarter.Prepared prepared) {
        ReplicaHandle handle = prepared.command().handle();
        synchronized (lock) {
            if (!isCancelled(slot)) {
                prepared.entry().settings = handle.config();
                prepared.entry().failedFactory = null;
                catalog.put(prepared.entry());
                replicas.put(handle);
                engine.workers().get(handle.worker()).submit(prepared.command());
                failures.clear(handle.config().groupId());
                slot.onActivated();
                return;
            }
        }
        MachineOpener.close(handle.key(), handle.machine()::close);
        requireOpen();
        throw new FlotillaException.Stopped(Outcome.NOT_APPLIED, handle.key() + " was stopped while it was starting");
    }

    /** Ends the opening phase that {@link ReplicaSlot#beginOpening} began, whether or not the replica was activated. */
    void endOpening(ReplicaSlot slot, CompletableFuture<@Nullable Void> opened) {
        synchronized (lock) {
            slot.endOpening(opened);
        }
        opened.complete(null);
    }

    /** The settings with which the group's replica was last started here. */
    public GroupConfig recordedSettings(long groupId) {
        ReplicaCatalog.Entry entry = catalog.get(groupId);
        if (entry == null) {
            throw engine.destroyedGroups().contains(groupId)
                    ? new FlotillaException.GroupDestroyed(Outcome.NOT_APPLIED, groupId)
                    : ReplicaStarter.neverStarted(groupId);
        }
        return entry.settings;
    }

    public boolean isVacant(long groupId) {
        synchronized (lock) {
            return !slots.containsKey(groupId) && catalog.get(groupId) == null;
        }
    }

    public boolean hasReplicaOrTombstone(long groupId) {
        return catalog.uidOf(groupId) != 0;
    }

    /** Whether this host has or had a replica of the group. */
    public boolean wasEverHere(long groupId) {
        return !isVacant(groupId) || catalog.highestRemovedReplicaId(groupId) != 0;
    }

    public void onInstalling(ReplicaHandle handle, InitialState next, SnapshotMeter meter) {
        long groupId = handle.config().groupId();
        CompletableFuture<@Nullable Void> released = MachineOpener.release(handle);
        if (!released.isDone()) {
            // A lookup is still running in the old state machine.
            var unused =
                    released.thenRun(() -> engine.workers().get(handle.worker()).submit(new Control.Released(handle)));
            return;
        }
        CompletableFuture<@Nullable Void> opened;
        ReplicaCatalog.Entry entry = catalog.get(groupId);
        ReplicaSlot slot;
        synchronized (lock) {
            slot = slots.get(groupId);
            if (slot == null || entry == null || isCancelled(slot) || replicas.get(groupId) != handle) {
                return;
            }
            opened = slot.beginOpening();
        }
        try {
            activate(slot, starter.prepareInstalled(entry, handle, slot.factory, next, meter, () -> isCancelled(slot)));
            LOG.info("{} installed a snapshot", handle.key());
        } catch (FlotillaException e) {
            if (!isCancelled(slot)) {
                LOG.error("{} failed to install a snapshot and will retry: {}", handle.key(), e.getMessage(), e);
                synchronized (lock) {
                    if (!isCancelled(slot)) {
                        failures.onOpenFailed(groupId, String.valueOf(e.getMessage()));
                    }
                }
                engine.workers()
                        .get(handle.worker())
                        .submit(new Control.NotRecovered(handle, String.valueOf(e.getMessage())));
            }
        } finally {
            endOpening(slot, opened);
        }
    }

    /** Releases a removed replica. Its handle stays registered, so that callers can still see the role "removed". */
    public void onRemoved(ReplicaKey key) {
        synchronized (lock) {
            catalog.onRemoved(key);
            engine.incarnations().initialStores().forget(key.groupId());
            ReplicaSlot slot = slots.get(key.groupId());
            ReplicaHandle handle = replicas.get(key.groupId());
            if (!closed && slot != null && handle != null && handle.key().equals(key)) {
                // A replica that is removed before its first entry waits for a new invitation. This happens if a late
                // invitation started it after the membership change was cancelled, or if it was rejected as an
                // initial member and must join instead.
                slot.rejoins = resolver == null
                        && !handle.isDestroyed()
                        && slot.state() != State.STOPPING
                        && handle.snapshot() == null // the handle of a finished restore has no indexes yet
                        && handle.info().lastIndex() == 0;
                var unused = release(key.groupId(), slot, handle);
            }
        }
    }

    /** Lifts a quarantine. Completes when that is durable. */
    public CompletableFuture<@Nullable Void> resume(long groupId) {
        ReplicaCatalog.Entry entry = catalog.get(groupId);
        if (replicas.get(groupId) == null && entry == null) {
            throw new FlotillaException.UnknownGroup(groupId);
        }
        return engine.workers()
                .saveRecord(groupId, new RecordWrite(RecordKeys.quarantineKey(groupId), null))
                .thenRun(() -> {
                    synchronized (lock) {
                        ReplicaSlot slot = slots.get(groupId);
                        ReplicaHandle handle = replicas.get(groupId);
                        if (entry != null) {
                            entry.quarantine = null;
                            entry.resumed = true;
                        }
                        if (slot != null && handle != null) {
                            slot.resumed = handle.status().hasFailed();
                        }
                    }
                })
                .copy();
    }

    /** Stops a replica, or cancels its start or join. Completes when its state machine is released. */
    public CompletableFuture<@Nullable Void> stop(long groupId) {
        synchronized (lock) {
            // Check under the lock, so that a concurrent close either refuses this stop or completes it.
            requireOpen();
            ReplicaSlot slot = slots.get(groupId);
            ReplicaHandle handle = replicas.remove(groupId);
            failures.clear(groupId);
            if (handle == null && (slot == null || slot.state() == State.STOPPING)) {
                return CompletableFuture.failedFuture(new FlotillaException.UnknownGroup(groupId));
            }
            return (slot == null ? DONE : release(groupId, slot, handle)).copy();
        }
    }

    /** Ends the wait for an invitation, if the group has no replica here. */
    public void cancelJoin(long groupId) {
        synchronized (lock) {
            ReplicaSlot slot = slots.get(groupId);
            if (!closed && slot != null && slot.isJoining() && catalog.get(groupId) == null) {
                var unused = release(groupId, slot, null);
            }
        }
    }

    /** Stops the slot's replica, releases its state machine and frees the slot. Called under the lock. Idempotent. */
    private CompletableFuture<@Nullable Void> release(long groupId, ReplicaSlot slot, @Nullable ReplicaHandle handle) {
        CompletableFuture<@Nullable Void> earlier = slot.stopped();
        if (earlier != null) {
            return earlier;
        }
        CompletableFuture<@Nullable Void> stopped = slot.beginStopping();
        failures.clear(groupId);
        CompletableFuture<@Nullable InitialState> workerStopped = new CompletableFuture<>();
        // Closing a state machine may block, so it must not happen on a callback thread. A worker that has ended fails
        // the stop at once.
        Executor closer = close -> {
            if (workerStopped.isCompletedExceptionally()) {
                close.run();
            } else {
                engine.runOnPool(close);
            }
        };
        var unused = workerStopped
                .handle((restart, cause) -> restart)
                .thenCombine(slot.opened(), (restart, nothing) -> restart)
                .thenComposeAsync(
                        restart -> handle == null
                                ? DONE
                                : MachineOpener.release(handle).thenRun(() -> catalog.onStopped(handle, restart)),
                        closer)
                .thenCompose(nothing -> handle != null && isTombstoneDurable(handle, workerStopped)
                        ? cleanup.start(handle.key())
                        : DONE)
                .thenCompose(nothing -> {
                    synchronized (lock) {
                        slots.remove(groupId);
                        if (engine.destroyedGroups().contains(groupId)) {
                            replicas.remove(groupId);
                        } else if (slot.rejoins && handle != null && replicas.get(groupId) == handle) {
                            awaitInvitation(handle.config(), slot.factory);
                        }
                    }
                    return workerStopped.whenCompleteAsync(
                            (restart, cause) -> {
                                if (cause == null) {
                                    stopped.complete(null);
                                } else {
                                    stopped.completeExceptionally(cause);
                                }
                            },
                            this::runCompletion);
                });
        engine.workers().of(groupId).submit(new Control.Stop(groupId, workerStopped));
        return stopped;
    }

    private void runCompletion(Runnable completing) {
        if (!completions.trySubmit(completing)) {
            completing.run();
        }
    }

    /** Whether the tombstone of a replica that has left its worker is durable. */
    private boolean isTombstoneDurable(ReplicaHandle handle, CompletableFuture<?> workerStopped) {
        return handle.isRemoved() && !workerStopped.isCompletedExceptionally() && engine.failure() == null;
    }

    /**
     * Deletes a failed or stopped replica whose removal is committed. A replica that runs learns of its removal by
     * itself.
     */
    public CompletableFuture<@Nullable Void> deleteRemoved(ReplicaKey key) {
        long groupId = key.groupId();
        CompletableFuture<@Nullable Void> stopped;
        ReplicaHandle handle;
        synchronized (lock) {
            ReplicaCatalog.Entry entry = catalog.get(groupId);
            ReplicaSlot slot = slots.get(groupId);
            handle = replicas.get(groupId);
            if (closed
                    || entry == null
                    || !entry.key().equals(key)
                    || (slot != null && (handle == null || !handle.status().hasFailed()))) {
                return DONE;
            }
            stopped = slot == null ? DONE : release(groupId, slot, handle);
        }
        return stopped.thenCompose(nothing -> delete(groupId, key::equals)).thenRun(() -> {
            if (handle != null) {
                handle.publishRemoval();
            }
        });
    }

    /** Deletes a stopped replica. The group's slot stays occupied until that is done. */
    public CompletableFuture<@Nullable Void> delete(long groupId) {
        return delete(groupId, key -> true);
    }

    private CompletableFuture<@Nullable Void> delete(long groupId, Predicate<ReplicaKey> isMeant) {
        requireOpen();
        CompletableFuture<@Nullable Void> deleted;
        ReplicaCatalog.Entry entry;
        synchronized (lock) {
            entry = catalog.get(groupId);
            ReplicaSlot before = slots.get(groupId);
            if (entry == null || before != null || !isMeant.test(entry.key())) {
                return CompletableFuture.failedFuture(
                        before != null ? occupiedError(groupId, before) : new FlotillaException.UnknownGroup(groupId));
            }
            // This slot never opens a state machine, so the factory is unused.
            ReplicaSlot slot = new ReplicaSlot(WitnessMachine.FACTORY, null);
            deleted = slot.beginStopping();
            failures.clear(groupId);
            slots.put(groupId, slot);
        }
        CompletableFuture<@Nullable Void> durable = new CompletableFuture<>();
        RemovedRecord tombstone = new RemovedRecord(groupId, entry.group.replicaId(), entry.group.groupUid());
        engine.workers().of(groupId).submit(new Control.Delete(tombstone, entry.snapshot, durable));
        return Futures.relay(
                durable.thenRun(() -> catalog.onRemoved(entry.key()))
                        .thenCompose(nothing -> cleanup.start(entry.key()))
                        .thenRun(() -> {
                            synchronized (lock) {
                                engine.incarnations().initialStores().forget(groupId);
                                slots.remove(groupId);
                            }
                        }),
                deleted);
    }

    /** Whether the group has a replica here that was not removed, or this host waits to join it. */
    public boolean isLocal(long groupId) {
        if (replicas.member(groupId) != null) {
            return true;
        }
        synchronized (lock) {
            ReplicaSlot slot = slots.get(groupId);
            return replicas.member(groupId) != null
                    || (slot != null && slot.isJoining() && !failures.hasFailedToJoin(groupId));
        }
    }

    public StartFailures failures() {
        return failures;
    }

    /** The groups whose state machine is being opened here for a replica that is not running yet. */
    public SortedSet<Long> openingGroups() {
        SortedSet<Long> groups = new TreeSet<>();
        synchronized (lock) {
            slots.forEach((group, slot) -> {
                if (!slot.opened().isDone() && replicas.get(group) == null) {
                    groups.add(group);
                }
            });
        }
        return groups;
    }

    /** Refuses further starts and cancels those in progress. */
    public void close() {
        synchronized (lock) {
            closed = true;
        }
    }

    /** Completes when no state machine is being opened. */
    public CompletableFuture<?> startsEnded() {
        synchronized (lock) {
            return CompletableFuture.allOf(slots.values().stream()
                    .map(slot -> slot.opened())
                    .filter(opened -> !opened.isDone())
                    .toArray(CompletableFuture<?>[]::new));
        }
    }

    /** Fails the stop calls that still wait for user code after the host has closed. */
    public void abandonStops() {
        List<ReplicaSlot> remaining;
        synchronized (lock) {
            remaining = List.copyOf(slots.values());
        }
        for (ReplicaSlot slot : remaining) {
            CompletableFuture<?> stopped = slot.stopped();
            if (stopped != null) {
                stopped.completeExceptionally(
                        new FlotillaException.Stopped(Outcome.UNKNOWN, "host " + hostId + " is closed"));
            }
        }
    }

    public boolean isClosed() {
        return closed;
    }

    public void requireOpen() {
        if (closed) {
            throw new FlotillaException.Stopped(Outcome.NOT_APPLIED, "host " + hostId + " is closed");
        }
    }
}
