package io.flotilla.host.replicas;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.config.GroupConfig;
import io.flotilla.engine.runtime.HostThreads;
import io.flotilla.host.replicas.ReplicaCatalog.Intent;
import io.flotilla.report.GroupLog;
import io.flotilla.rsm.WitnessMachine;
import io.flotilla.snapshot.SnapshotMeter;
import io.flotilla.statemachine.StateMachineFactory;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts recorded replicas again: after a stop, after a quarantine, or once they can open their state machine. Thread
 * safe.
 */
public record ReplicaRestarts(
        ReplicaLifecycle lifecycle, HostThreads threads, GroupLog groupLog, ReplicaCatalog catalog) {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaRestarts.class);

    /**
     * Returns true for the first {@code startReplica} after a {@link ReplicaLifecycle#resume}, if the replica already
     * runs. A program may make both calls, although a start may now have cleared the failure.
     */
    public boolean absorbStartAfterResume(GroupConfig group, StateMachineFactory factory) {
        ReplicaCatalog.Entry entry = catalog.get(group.groupId());
        if (entry == null || !lifecycle.slots.absorbStartAfterResume(entry)) {
            return false;
        }
        lifecycle.starter.requireMatchesRecord(
                entry.group, group, (entry.isWitness() ? WitnessMachine.FACTORY : factory).kind());
        return true;
    }

    /** Runs one step that may block for as long as a start may. */
    public CompletableFuture<@Nullable Void> runBlocking(Consumer<SnapshotMeter> step) {
        StartQueue queue = newQueue();
        CompletableFuture<@Nullable Void> done = queue.add(step);
        queue.submit();
        return done;
    }

    public StartQueue newQueue() {
        return new StartQueue(threads);
    }

    /**
     * Starts a recorded replica that is stopped or was resumed, unless {@code factories} returns null for it. Blocks.
     *
     * @throws FlotillaException if the replica cannot be started, or is quarantined
     */
    public void startRecorded(
            ReplicaCatalog.Entry entry, LongFunction<@Nullable StateMachineFactory> factories, SnapshotMeter meter) {
        long groupId = entry.group.groupId();
        ReplicaSlots.Restart restart = lifecycle.slots.restartOf(groupId);
        boolean startable = restart.startable();
        String quarantine = restart.quarantine();
        StateMachineFactory factory = startable || quarantine != null ? factories.apply(groupId) : null;
        if (factory == null || entry.intent == Intent.STOP) {
            entry.setIntentUnlessStopped(startable ? Intent.SKIP : Intent.RUN);
            return;
        }
        if (startable) {
            lifecycle.start(entry.settings, factory, null, null, meter);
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

    /**
     * Queues the restart of replicas that lack a working state machine, and can now open it; false if the queue is
     * full.
     */
    public boolean reopen(Collection<Long> groupIds) {
        StartQueue queue = new StartQueue(threads);
        for (long groupId : groupIds) {
            var unused = queue.add(meter -> reopen(groupId, meter));
        }
        return queue.submit();
    }

    private void reopen(long groupId, SnapshotMeter meter) {
        ReplicaSlots.Reopening reopening = lifecycle.slots.beginReopening(groupId);
        if (reopening == null) {
            return;
        }
        try {
            lifecycle.awaitPredecessor(groupId);
            if (reopening.entry().intent != Intent.STOP) {
                lifecycle.start(reopening.settings(), reopening.factory(), null, null, meter);
            }
        } catch (FlotillaException e) {
            groupLog.error(LOG, groupId, "the replica of group " + groupId + " cannot be restarted: " + e.getMessage());
            lifecycle.slots.onReopeningFailed(reopening, e);
        }
    }
}
