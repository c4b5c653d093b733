package io.flotilla.host.replicas;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.codec.StoredRecord.RemovedRecord;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.engine.Engine;
import io.flotilla.engine.worker.Control;
import io.flotilla.host.replicas.ReplicaCatalog.Intent;
import io.flotilla.model.ReplicaKey;
import io.flotilla.raft.InitialState;
import io.flotilla.replica.Completions;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.replica.ReplicaPhase;
import io.flotilla.request.Futures;
import io.flotilla.rsm.UserExceptions;
import io.flotilla.rsm.WitnessMachine;
import io.flotilla.statemachine.StateMachineFactory;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.agrona.collections.Long2ObjectHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Owns the {@link ReplicaSlot}s of a host and their lock, with one method for each transition. Thread safe.
 *
 * <p>A group has a slot from its start until its last state machine is released, and cannot be started again in that
 * time. So two state machine instances of one replica never overlap. No user code runs under the lock.
 */
public final class ReplicaSlots {
    private static final CompletableFuture<@Nullable Void> DONE = CompletableFuture.completedFuture(null);

    /** A slot whose state machine is being opened. Its holder must call {@link #endOpening}. */
    record Opening(ReplicaSlot slot, CompletableFuture<@Nullable Void> opened) {}

    /** An {@link Opening} for an invitation. */
    record Join(Opening opening, GroupConfig settings) {}

    /** A replica that is started again without a call of the application. */
    record Reopening(ReplicaCatalog.Entry entry, GroupConfig settings, StateMachineFactory factory) {}

    /** Whether a recorded replica is stopped or was resumed, and its status if it runs in quarantine. */
    record Restart(boolean startable, @Nullable String quarantine) {}

    private final String hostId;
    private final Engine engine;
    private final ReplicaCatalog catalog;
    private final LocalReplicas replicas;
    private final StartChecks checks;
    private final StateCleanup cleanup;
    private final StartFailures failures;
    private final Completions completions;
    /** Guards {@link #slots} and their phases. */
    private final Object lock = new Object();

    private final Long2ObjectHashMap<ReplicaSlot> slots = new Long2ObjectHashMap<>();
    private volatile boolean closed;
    private volatile Consumer<RemovedRecord> lossListener = replica -> {};

    ReplicaSlots(
            NodeHostConfig config,
            Engine engine,
            ReplicaCatalog catalog,
            LocalReplicas replicas,
            StartChecks checks,
            StateCleanup cleanup,
            StartFailures failures) {
        this.hostId = config.hostId();
        this.engine = engine;
        this.catalog = catalog;
        this.replicas = replicas;
        this.checks = checks;
        this.cleanup = cleanup;
        this.failures = failures;
        this.completions = new Completions(config.completionExecutor());
        catalog.pendingCleanups().forEach(this::resumeCleanup);
    }

    /** Occupies the group's slot, or frees it if {@code slot} is null. Called under the lock. */
    private void setSlot(long groupId, @Nullable ReplicaSlot slot) {
        ReplicaPhase before = phaseOf(groupId);
        var unused = slot == null ? slots.remove(groupId) : slots.put(groupId, slot);
        assert before.mayBecome(phaseOf(groupId))
                : "group " + groupId + " went from " + before + " to " + phaseOf(groupId);
    }

    /** Repeats the cleanup of an earlier process. The group's slot stays occupied until that is done. */
    private void resumeCleanup(ReplicaKey key) {
        ReplicaSlot slot = new ReplicaSlot(WitnessMachine.FACTORY, null);
        CompletableFuture<@Nullable Void> stopped = slot.beginStopping();
        synchronized (lock) {
            setSlot(key.groupId(), slot);
        }
        var unused = cleanup.start(key).thenRun(() -> {
            synchronized (lock) {
                setSlot(key.groupId(), null);
            }
            stopped.complete(null);
        });
    }

    // ---- starts -----------------------------------------------------------------------------------------------------

    /** Releases a removed or resumed replica that a start replaces. Returns its end; null if there is none. */
    @Nullable
    CompletableFuture<@Nullable Void> releasePredecessor(long groupId) {
        synchronized (lock) {
            ReplicaSlot slot = slots.get(groupId);
            ReplicaHandle handle = replicas.get(groupId);
            if (slot == null
                    || !(handle == null ? isBeingCleanedUp(groupId, slot) : slot.resumed || handle.isRemoved())) {
                return null;
            }
            CompletableFuture<@Nullable Void> stopped = release(groupId, slot, handle);
            if (slot.resumed) {
                replicas.remove(groupId);
            }
            return stopped;
        }
    }

    private boolean isBeingCleanedUp(long groupId, ReplicaSlot slot) {
        return slot.isStopping()
                && slot.opened().isDone()
                && catalog.get(groupId) == null
                && catalog.uidOf(groupId) != 0;
    }

    /** Takes the group's slot. Returns null if the start only joins, or an invitation has done its work. */
    @Nullable
    Opening beginStart(
            GroupConfig group,
            StateMachineFactory factory,
            StartRule.Origin origin,
            BooleanSupplier repeatsInvitation) {
        long groupId = group.groupId();
        synchronized (lock) {
            requireOpen();
            StartRule.Decision decision = checks.decide(origin, groupId, group.replicaId(), 0);
            boolean joins = decision == StartRule.Decision.AWAIT_INVITATION;
            ReplicaSlot before = slots.get(groupId);
            if (before != null && before.resolved && !before.isStopping() && repeatsInvitation.getAsBoolean()) {
                return null; // the resolver has already started this replica for an invitation
            }
            if (before != null && (!before.isJoining() || !joins)) {
                throw occupiedError(groupId, before);
            }
            if (before != null && before.phase() == ReplicaPhase.OPENING) {
                return null; // a repeated join whose invitation has already arrived
            }
            if (joins) {
                awaitInvitation(group, factory, null);
                return null;
            }
            checks.throwIfRefused(decision, groupId);
            setIntent(groupId, Intent.RUN);
            ReplicaSlot slot = new ReplicaSlot(factory, null);
            setSlot(groupId, slot);
            return new Opening(slot, slot.beginOpening());
        }
    }

    private FlotillaException occupiedError(long groupId, ReplicaSlot slot) {
        ReplicaHandle handle = replicas.get(groupId);
        String state;
        if (slot.isStopping()) {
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

    /** Records what the application wants of the group's recorded replica. */
    public void setIntent(long groupId, Intent intent) {
        ReplicaCatalog.Entry entry = catalog.get(groupId);
        if (entry != null) {
            entry.setIntent(intent);
        }
    }

    /** Frees the slot of a failed start, unless a stop is doing that. */
    void abortStart(long groupId, ReplicaSlot slot) {
        synchronized (lock) {
            if (!slot.isStopping()) {
                setSlot(groupId, null);
            }
        }
    }

    /** Notes why a recorded replica did not start, unless another start or a stop is in progress. */
    public void onStartFailed(long groupId, Throwable cause) {
        synchronized (lock) {
            if (phaseOf(groupId) == ReplicaPhase.STOPPED) {
                failures.onOpenFailed(groupId, UserExceptions.messageOf(cause));
            }
        }
    }

    /** Stores that the state of a recorded replica failed to open, unless a stop has interrupted it. */
    void onStateUnusable(long groupId, ReplicaSlot slot, Throwable cause) {
        synchronized (lock) {
            ReplicaCatalog.Entry entry = catalog.get(groupId);
            if (entry != null && !isCancelled(slot)) {
                OpenFailureMarks.update(engine, entry, UserExceptions.messageOf(cause));
            }
        }
    }

    /** Hands a replica to its worker, unless the replica was stopped while its state machine opened. */
    void activate(ReplicaSlot slot, ReplicaStarter.Prepared prepared) {
        ReplicaHandle handle = prepared.command().handle();
        synchronized (lock) {
            if (!isCancelled(slot)) {
                prepared.entry().settings = handle.config();
                prepared.entry().failedFactory = null;
                engine.onReplicaStarting();
                catalog.put(prepared.entry());
                replicas.put(handle);
                engine.workers().get(handle.worker()).submit(prepared.command());
                failures.clear(handle.config().groupId());
                OpenFailureMarks.update(engine, prepared.entry(), null);
                slot.onActivated();
                return;
            }
        }
        MachineOpener.close(handle.key(), handle.machine()::close);
        requireOpen();
        throw new FlotillaException.Stopped(Outcome.NOT_APPLIED, handle.key() + " was stopped while it was starting");
    }

    /** Ends an opening, whether or not the replica was activated. */
    void endOpening(Opening opening) {
        synchronized (lock) {
            opening.slot.endOpening(opening.opened);
        }
        opening.opened.complete(null);
    }

    // ---- joins ------------------------------------------------------------------------------------------------------

    /** Registers a join that waits for a leader's invitation. Called under the lock. */
    private void awaitInvitation(GroupConfig group, StateMachineFactory factory, @Nullable String refusal) {
        ReplicaSlot slot = new ReplicaSlot(factory, group);
        slot.refusal = refusal;
        setSlot(group.groupId(), slot);
        replicas.remove(group.groupId());
        engine.expectInvitation(group.groupId());
    }

    /** Registers a join that the resolver has accepted, if the group is still vacant. */
    void addResolved(GroupConfig settings, StateMachineFactory factory) {
        ReplicaSlot slot = new ReplicaSlot(factory, settings);
        slot.resolved = true;
        synchronized (lock) {
            if (isVacant(settings.groupId())) {
                setSlot(settings.groupId(), slot);
                replicas.remove(settings.groupId());
            }
        }
    }

    /** Accepts an invitation that is allowed and awaited. Otherwise declines it, and returns null. */
    @Nullable
    Join beginJoin(long groupId, boolean allowed) {
        synchronized (lock) {
            ReplicaSlot slot = slots.get(groupId);
            if (!allowed || slot == null || slot.phase() != ReplicaPhase.AWAITING_INVITATION || isCancelled(slot)) {
                engine.workers().of(groupId).submit(new Control.Declined(groupId));
                return null;
            }
            return new Join(new Opening(slot, slot.beginOpening()), slot.joinSettings());
        }
    }

    /** Records a failed join, and returns whether its reason is new. The leader repeats its invitation. */
    boolean onJoinFailed(long groupId, ReplicaSlot slot, String reason) {
        synchronized (lock) {
            if (isCancelled(slot)) {
                return false;
            }
            if (slot.resolved) {
                setSlot(groupId, null);
            }
            boolean isNew = failures.onJoinFailed(groupId, reason);
            engine.workers().of(groupId).submit(new Control.Declined(groupId));
            return isNew;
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

    // ---- installs and restarts --------------------------------------------------------------------------------------

    /** Begins to open the state machine for a received snapshot; null if that replica no longer runs. */
    @Nullable
    Opening beginInstall(ReplicaHandle handle) {
        long groupId = handle.config().groupId();
        synchronized (lock) {
            ReplicaSlot slot = slots.get(groupId);
            return slot == null || isCancelled(slot) || replicas.get(groupId) != handle
                    ? null
                    : new Opening(slot, slot.beginOpening());
        }
    }

    void onInstallFailed(long groupId, ReplicaSlot slot, String reason) {
        synchronized (lock) {
            if (!isCancelled(slot)) {
                failures.onOpenFailed(groupId, reason);
            }
        }
    }

    /** Called when the end of a quarantine is durable. */
    void onResumed(long groupId, ReplicaCatalog.@Nullable Entry entry) {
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
    }

    /** See {@link ReplicaRestarts#absorbStartAfterResume}. */
    boolean absorbStartAfterResume(ReplicaCatalog.Entry entry) {
        synchronized (lock) {
            if (!entry.resumed) {
                return false;
            }
            entry.resumed = false;
            ReplicaSlot slot = slots.get(entry.group.groupId());
            ReplicaHandle handle = replicas.member(entry.group.groupId());
            if (slot == null || handle == null || isCancelled(slot)) {
                return false;
            }
            if (handle.status().hasFailed()) {
                slot.resumed = true;
                return false;
            }
            return true;
        }
    }

    Restart restartOf(long groupId) {
        synchronized (lock) {
            ReplicaSlot slot = slots.get(groupId);
            ReplicaHandle handle = replicas.get(groupId);
            return new Restart(
                    handle == null || (slot != null && slot.resumed),
                    handle != null && handle.status().isQuarantined() ? handle.statusText() : null);
        }
    }

    /** Lets the next start replace a replica that can now open its state machine; null if there is no such replica. */
    @Nullable
    Reopening beginReopening(long groupId) {
        synchronized (lock) {
            ReplicaSlot slot = slots.get(groupId);
            ReplicaHandle handle = replicas.member(groupId);
            ReplicaCatalog.Entry entry = catalog.get(groupId);
            if (slot == null && entry != null && !closed && failures.hasFailedToOpen(groupId)) {
                StateMachineFactory factory = entry.failedFactory;
                return factory == null ? null : new Reopening(entry, entry.settings, factory);
            }
            if (slot == null
                    || handle == null
                    || entry == null
                    || isCancelled(slot)
                    || !(handle.isOpenable() || handle.hasFailedForSpace())) {
                return null;
            }
            slot.resumed = true;
            return new Reopening(entry, handle.config(), slot.factory);
        }
    }

    /** Keeps a replica among the failed ones, even while its predecessor is still closing, unless it was stopped. */
    void onReopeningFailed(Reopening reopening, Throwable cause) {
        long groupId = reopening.settings.groupId();
        synchronized (lock) {
            ReplicaSlot slot = slots.get(groupId);
            if ((slot == null || slot.isStopping())
                    && catalog.get(groupId) == reopening.entry
                    && reopening.entry.intent != Intent.STOP) {
                reopening.entry.failedFactory = reopening.factory;
                failures.onOpenFailed(groupId, UserExceptions.messageOf(cause));
            }
        }
    }

    // ---- stops and deletions ----------------------------------------------------------------------------------------

    /** Sets the callback for the deletion of a failed, damaged or stopped replica. It runs under the lock. */
    public void setLossListener(Consumer<RemovedRecord> listener) {
        lossListener = listener;
    }

    /** Releases a removed replica. Its handle stays registered, so that callers can still see the role "removed". */
    public void onRemoved(ReplicaKey key) {
        synchronized (lock) {
            catalog.onRemoved(key);
            engine.network().incarnations().initialStores().forget(key.groupId());
            ReplicaSlot slot = slots.get(key.groupId());
            ReplicaHandle handle = replicas.get(key.groupId());
            if (!closed && slot != null && handle != null && handle.key().equals(key)) {
                if (handle.isDamaged()) {
                    lossListener.accept(new RemovedRecord(key.groupId(), key.replicaId(), handle.groupUid()));
                }
                // A replica that is removed before its first entry waits for a new invitation. This happens if a late
                // invitation started it after the membership change was cancelled, or if it was rejected as an
                // initial member and must join instead.
                slot.rejoins = !cleanup.hasResolver()
                        && !handle.isDestroyed()
                        && !slot.isStopping()
                        && handle.snapshot() == null // the handle of a finished restore has no indexes yet
                        && handle.info().lastIndex() == 0;
                var unused = release(key.groupId(), slot, handle);
            }
        }
    }

    /** Stops a replica, or cancels its start or join. Completes when its state machine is released. */
    public CompletableFuture<@Nullable Void> stop(long groupId) {
        synchronized (lock) {
            // Check under the lock, so that a concurrent close either refuses this stop or completes it.
            requireOpen();
            ReplicaSlot slot = slots.get(groupId);
            ReplicaCatalog.Entry entry = catalog.get(groupId);
            boolean awaitsStart = (slot == null || slot.resumed) && entry != null && entry.intent == Intent.RUN;
            setIntent(groupId, Intent.STOP);
            ReplicaHandle handle = replicas.remove(groupId);
            failures.clear(groupId);
            if (handle == null && !awaitsStart && (slot == null || slot.isStopping())) {
                return CompletableFuture.failedFuture(new FlotillaException.UnknownGroup(groupId));
            }
            return (slot == null ? DONE : release(groupId, slot, handle)).copy();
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
                engine.threads().runOnPool(close);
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
                        setSlot(groupId, null);
                        if (engine.destroyedGroups().contains(groupId)) {
                            replicas.remove(groupId);
                        } else if (slot.rejoins && handle != null && replicas.get(groupId) == handle) {
                            awaitInvitation(handle.config(), slot.factory, handle.refusal());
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
        return handle.isRemoved()
                && !workerStopped.isCompletedExceptionally()
                && engine.health().failure() == null;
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
        RemovedRecord tombstone;
        synchronized (lock) {
            entry = catalog.get(groupId);
            ReplicaSlot before = slots.get(groupId);
            if (entry == null || before != null || !isMeant.test(entry.key())) {
                return CompletableFuture.failedFuture(
                        before != null ? occupiedError(groupId, before) : new FlotillaException.UnknownGroup(groupId));
            }
            tombstone = new RemovedRecord(groupId, entry.group.replicaId(), entry.group.groupUid());
            lossListener.accept(tombstone);
            // This slot never opens a state machine, so the factory is unused.
            ReplicaSlot slot = new ReplicaSlot(WitnessMachine.FACTORY, null);
            deleted = slot.beginStopping();
            failures.clear(groupId);
            setSlot(groupId, slot);
        }
        CompletableFuture<@Nullable Void> durable = new CompletableFuture<>();
        engine.workers().of(groupId).submit(new Control.Delete(tombstone, entry.snapshot, durable));
        return Futures.relay(
                durable.thenRun(() -> catalog.onRemoved(entry.key()))
                        .thenCompose(nothing -> cleanup.start(entry.key()))
                        .thenRun(() -> {
                            synchronized (lock) {
                                engine.network().incarnations().initialStores().forget(groupId);
                                setSlot(groupId, null);
                            }
                        }),
                deleted);
    }

    // ---- queries ----------------------------------------------------------------------------------------------------

    /** The phase of the group's replica on this host. */
    ReplicaPhase phaseOf(long groupId) {
        synchronized (lock) {
            ReplicaSlot slot = slots.get(groupId);
            if (slot == null) {
                return catalog.get(groupId) == null ? ReplicaPhase.ABSENT : ReplicaPhase.STOPPED;
            }
            ReplicaHandle handle = slot.phase() == ReplicaPhase.STARTING ? replicas.get(groupId) : null;
            return handle == null ? slot.phase() : handle.status().phase();
        }
    }

    boolean isCancelled(ReplicaSlot slot) {
        return closed || slot.isStopping();
    }

    /** The factory of the group's running replica, or of its last start if that failed; null if there is neither. */
    public @Nullable StateMachineFactory factoryOf(long groupId) {
        synchronized (lock) {
            ReplicaSlot slot = slots.get(groupId);
            ReplicaCatalog.Entry entry = catalog.get(groupId);
            if (slot != null && !slot.isStopping()) {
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

    public boolean isVacant(long groupId) {
        return phaseOf(groupId) == ReplicaPhase.ABSENT;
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

    /** The recorded replicas that should run, and have neither started nor failed to, ordered by group id. */
    public List<ReplicaCatalog.Entry> unstarted() {
        return catalog.groupIds(groupId -> replicas.get(groupId) == null).stream()
                .sorted()
                .flatMap(groupId -> Stream.ofNullable(catalog.get(groupId)))
                .filter(entry -> entry.intent == Intent.RUN && !failures.hasFailedToOpen(entry.group.groupId()))
                .toList();
    }

    /** Describes each pending join, except those that the resolver has accepted for a {@code managed} group. */
    public List<Problem> describePendingJoins(LongPredicate managed) {
        Map<Long, Problem> problems = new TreeMap<>();
        synchronized (lock) {
            slots.forEach((group, slot) -> {
                if (slot.isJoining() && !(slot.resolved && managed.test(group))) {
                    problems.put(
                            group,
                            Problem.ofGroup(
                                    ProblemKind.JOIN_PENDING,
                                    group,
                                    "group " + group
                                            + (failures.hasFailedToJoin(group)
                                                    ? " waits for another attempt to join"
                                                    : " has not added this host as a member yet")
                                            + (slot.refusal == null ? "" : ": " + slot.refusal)));
                }
            });
        }
        return List.copyOf(problems.values());
    }

    // ---- closing ----------------------------------------------------------------------------------------------------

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
