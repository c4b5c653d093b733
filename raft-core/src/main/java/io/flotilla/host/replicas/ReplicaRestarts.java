package io.flotilla.host.replicas;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.config.GroupConfig;
import io.flotilla.engine.Engine;
import io.flotilla.engine.runtime.StartWatch;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.request.Futures;
import io.flotilla.rsm.WitnessMachine;
import io.flotilla.statemachine.StateMachineFactory;
import java.time.Duration;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Starts recorded replicas again: after a stop, after a quarantine, or once they can open their state machine. Thread safe. */
public final class ReplicaRestarts {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaRestarts.class);

    /** A start has no timeout, because a large state can take hours to open. */
    private static final Duration UNLIMITED = Duration.ofDays(365);

    private final ReplicaLifecycle lifecycle;
    private final Engine engine;
    private final ReplicaCatalog catalog;
    private final ReplicaRegistry replicas;

    ReplicaRestarts(ReplicaLifecycle lifecycle, Engine engine, ReplicaCatalog catalog, ReplicaRegistry replicas) {
        this.engine = engine;
        this.lifecycle = lifecycle;
        this.catalog = catalog;
        this.replicas = replicas;
    }

    /**
     * Returns true for the first {@code startReplica} after a {@link ReplicaLifecycle#resume}, if the replica already runs. Programs written for
     * earlier releases make both calls, although a start may now have cleared the failure.
     */
    public boolean absorbStartAfterResume(GroupConfig group, StateMachineFactory factory) {
        ReplicaCatalog.Entry entry = catalog.get(group.groupId());
        synchronized (lifecycle.lock) {
            if (entry == null || !entry.resumed) {
                return false;
            }
            entry.resumed = false;
            ReplicaSlot slot = lifecycle.slots.get(group.groupId());
            ReplicaHandle handle = replicas.member(group.groupId());
            if (slot == null || handle == null || lifecycle.isCancelled(slot)) {
                return false;
            }
            if (handle.status().hasFailed()) {
                slot.resumed = true;
                return false;
            }
        }
        lifecycle.starter.requireMatchesRecord(
                entry.group, group, (entry.isWitness() ? WitnessMachine.FACTORY : factory).kind());
        return true;
    }

    /** Starts the recorded replicas for {@link io.flotilla.Groups#startAll}, and returns the failures. Blocks. */
    public SortedMap<Long, FlotillaException> startAll(LongFunction<@Nullable StateMachineFactory> factories) {
        StartQueue queue = new StartQueue(engine);
        SortedMap<Long, CompletableFuture<?>> starts = new TreeMap<>();
        for (ReplicaCatalog.Entry entry : catalog.all()) {
            long groupId = entry.group.groupId();
            starts.put(groupId, queue.add(progress -> {
                try {
                    startRecorded(entry, factories, progress);
                } catch (RuntimeException e) {
                    lifecycle.onStartFailed(groupId, e);
                    throw e;
                }
            }));
        }
        queue.runOnCaller();
        SortedMap<Long, FlotillaException> failures = new TreeMap<>();
        starts.forEach((groupId, start) -> {
            try {
                engine.await(start, UNLIMITED);
            } catch (RuntimeException e) {
                failures.put(groupId, Futures.toFlotillaException(e));
            }
        });
        return failures;
    }

    /**
     * Starts a recorded replica that is stopped or was resumed, unless {@code factories} returns null for it. Blocks.
     *
     * @throws FlotillaException if the replica cannot be started, or is quarantined
     */
    private void startRecorded(
            ReplicaCatalog.Entry entry,
            LongFunction<@Nullable StateMachineFactory> factories,
            StartWatch.Start progress) {
        long groupId = entry.group.groupId();
        boolean startable;
        String quarantine;
        synchronized (lifecycle.lock) {
            ReplicaSlot slot = lifecycle.slots.get(groupId);
            ReplicaHandle handle = replicas.get(groupId);
            startable = handle == null || (slot != null && slot.resumed);
            quarantine = handle != null && handle.status().isQuarantined() ? handle.statusText() : null;
        }
        StateMachineFactory factory = startable || quarantine != null ? factories.apply(groupId) : null;
        if (factory == null) {
            return;
        }
        if (startable) {
            lifecycle.start(entry.settings, factory, null, null, progress);
            quarantine = entry.quarantine == null ? null : "quarantined: " + entry.quarantine;
        }
        if (quarantine != null) {
            throw new FlotillaException.Unavailable(
                    Outcome.NOT_APPLIED,
                    entry.key() + " is " + quarantine
                            + "; fix the cause and call Groups.resume, or call Groups.rebuild",
                    null);
        }
    }

    /** Queues the restart of a replica that was started without its state machine, and can now open it; false if the queue is full. */
    public boolean reopen(long groupId) {
        StartQueue queue = new StartQueue(engine);
        var unused = queue.add(progress -> reopen(groupId, progress));
        return queue.runInBackground();
    }

    private void reopen(long groupId, StartWatch.Start progress) {
        ReplicaSlot slot;
        ReplicaHandle handle;
        synchronized (lifecycle.lock) {
            slot = lifecycle.slots.get(groupId);
            handle = replicas.member(groupId);
            if (slot == null || handle == null || lifecycle.isCancelled(slot) || !handle.isOpenable()) {
                return;
            }
            slot.resumed = true;
        }
        try {
            lifecycle.start(handle.config(), slot.factory, null, null, progress);
        } catch (FlotillaException e) {
            LOG.error("{} cannot be restarted: {}", handle.key(), e.getMessage());
            lifecycle.onStartFailed(groupId, e);
        }
    }
}
