package io.flotilla.host.replicas;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.ReplicaResolver;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.engine.Engine;
import io.flotilla.engine.identity.RecordKeys;
import io.flotilla.engine.worker.Control;
import io.flotilla.model.Membership;
import io.flotilla.raft.InitialState;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.rsm.UserExceptions;
import io.flotilla.snapshot.SnapshotMeter;
import io.flotilla.spi.WriteBatch.RecordWrite;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StopSignal;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Starts the replicas of a host, and opens their state machines. That happens outside the lock of {@link ReplicaSlots},
 * so a slow state machine delays only its own group. Thread safe.
 */
public final class ReplicaLifecycle {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaLifecycle.class);
    /** How long a start waits for the removed or failed replica that it replaces. */
    private static final Duration RELEASE_TIMEOUT = Duration.ofSeconds(10);

    private final Engine engine;
    private final ReplicaCatalog catalog;
    private final LocalReplicas replicas;
    public final ReplicaSlots slots;
    public final StartChecks checks;
    public final ReplicaStarter starter;
    public final ReplicaRestarts restarts;
    public final StateDirectories directories;

    public final StateCleanup cleanup;
    private final StartFailures failures;

    public ReplicaLifecycle(
            NodeHostConfig config,
            Engine engine,
            ReplicaCatalog catalog,
            LocalReplicas replicas,
            @Nullable ReplicaResolver resolver) {

        this.engine = engine;
        this.catalog = catalog;
        this.directories = new StateDirectories(config.directory(), engine, catalog);
        this.starter = new ReplicaStarter(config, engine, catalog, directories);
        this.replicas = replicas;
        this.restarts = new ReplicaRestarts(this, engine.threads(), engine.groupLog(), catalog);
        this.checks = new StartChecks(engine.destroyedGroups(), catalog);
        this.failures = new StartFailures(engine.network().clock());
        this.cleanup = new StateCleanup(resolver, directories, engine);
        this.slots = new ReplicaSlots(config, engine, catalog, replicas, checks, cleanup, failures);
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

    /** As the other start methods; a new group starts from {@code imported} if a file is given. */
    public void start(
            GroupConfig group,
            StateMachineFactory factory,
            SnapshotImport.@Nullable Source imported,
            @Nullable Membership registered) {
        start(group, factory, imported, registered, new SnapshotMeter());
    }

    public void start(
            GroupConfig group,
            StateMachineFactory factory,
            SnapshotImport.@Nullable Source imported,
            @Nullable Membership registered,
            SnapshotMeter meter) {
        long groupId = group.groupId();
        requireOpen();
        starter.validate(group);
        awaitPredecessor(groupId);
        StartRule.Origin origin =
                registered != null ? StartRule.Origin.ASSIGNED : StartRule.Origin.of(group, imported != null);
        ReplicaSlots.Opening opening =
                slots.beginStart(group, factory, origin, () -> imported == null && starter.repeatsInvitation(group));
        if (opening == null) {
            return;
        }
        ReplicaSlot slot = opening.slot();
        engine.beginStart(groupId, meter);
        try {
            cleanup.requireDeleted(groupId);
            StopSignal stop = () -> slots.isCancelled(slot);
            slots.activate(
                    slot,
                    registered == null
                            ? starter.prepare(group, factory, imported, meter, stop)
                            : starter.prepareRegistered(group, registered, factory, imported, meter, stop));
        } catch (RuntimeException | Error e) {
            if (e instanceof FlotillaException.Unavailable) {
                slots.onStateUnusable(groupId, slot, e);
            }
            slots.abortStart(groupId, slot);
            if (e instanceof FlotillaException.Unavailable) {
                rememberFactory(groupId, factory);
                slots.onStartFailed(groupId, e);
            }
            throw e;
        } finally {
            engine.endStart(groupId, meter);
            slots.endOpening(opening);
        }
    }

    private void rememberFactory(long groupId, StateMachineFactory factory) {
        ReplicaCatalog.Entry entry = catalog.get(groupId);
        if (entry != null) {
            entry.failedFactory = factory;
        }
    }

    void awaitPredecessor(long groupId) {
        CompletableFuture<@Nullable Void> stopped = slots.releasePredecessor(groupId);
        if (stopped == null) {
            return;
        }
        cleanup.expedite(groupId);
        try {
            engine.threads().await(stopped, RELEASE_TIMEOUT);
        } catch (FlotillaException.DeadlineExceeded | FlotillaException.Stopped e) {
            throw new FlotillaException.Unavailable(
                    Outcome.NOT_APPLIED,
                    "the previous replica of group " + groupId + " has not stopped yet; try again",
                    e);
        }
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

    /** Whether this log store has no replica and no tombstone. */
    public boolean isEmpty() {
        return catalog.isEmpty();
    }

    public boolean hasReplicaOrTombstone(long groupId) {
        return catalog.uidOf(groupId) != 0;
    }

    /** Whether this host has or had a replica of the group. */
    public boolean wasEverHere(long groupId) {
        return !slots.isVacant(groupId) || catalog.highestRemovedReplicaId(groupId) != 0;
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
        ReplicaCatalog.Entry entry = catalog.get(groupId);
        ReplicaSlots.Opening opening = entry == null ? null : slots.beginInstall(handle);
        if (entry == null || opening == null) {
            return;
        }
        ReplicaSlot slot = opening.slot();
        try {
            slots.activate(
                    slot,
                    starter.prepareInstalled(entry, handle, slot.factory, next, meter, () -> slots.isCancelled(slot)));
            engine.groupLog().info(LOG, handle.key().groupId(), handle.key() + " installed a snapshot");
        } catch (FlotillaException e) {
            if (!slots.isCancelled(slot)) {
                String line = handle.key() + " failed to install a snapshot and will retry: " + e.getMessage();
                engine.groupLog().log(LOG, Level.ERROR, handle.key().groupId(), line, e);
                slots.onInstallFailed(groupId, slot, UserExceptions.messageOf(e));
                engine.workers()
                        .get(handle.worker())
                        .submit(new Control.NotRecovered(
                                handle, UserExceptions.messageOf(e), MachineOpener.isSnapshotUnusable(e)));
            }
        } finally {
            slots.endOpening(opening);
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
                .thenRun(() -> slots.onResumed(groupId, entry))
                .copy();
    }

    public StartFailures failures() {
        return failures;
    }

    public boolean isClosed() {
        return slots.isClosed();
    }

    public void requireOpen() {
        slots.requireOpen();
    }
}
