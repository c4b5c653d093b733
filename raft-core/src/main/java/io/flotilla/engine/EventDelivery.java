package io.flotilla.engine;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.engine.worker.WorkerEvent;
import io.flotilla.engine.worker.WriteTask;
import io.flotilla.model.LogWrite;
import io.flotilla.model.internal.LocalInput;
import io.flotilla.replica.ApplyTask;
import io.flotilla.replica.Replica;
import java.util.List;
import java.util.Objects;

/** Delivers events posted by other threads to a step worker's components. Owned by that worker. */
record EventDelivery(WorkerParts parts, PeerEvents peers) {
    void deliver(WorkerEvent event) {
        if (event instanceof WorkerEvent.Durable durable) {
            onDurable(durable.task());
        } else if (event instanceof WorkerEvent.Applied applied) {
            onApplied(applied.task());
        } else if (event instanceof WorkerEvent.Captured captured) {
            parts.snapshotScheduler.onCaptured(captured.task());
        } else if (event instanceof WorkerEvent.Offered offered) {
            parts.snapshotFetcher.begin(offered.replica(), offered.offer(), offered.fromHost());
        } else if (event instanceof WorkerEvent.ChunkStored stored) {
            parts.snapshotFetcher.onStored(stored.download(), stored.failure());
        } else if (event instanceof WorkerEvent.Damaged damaged) {
            parts.snapshotSender.onDamaged(damaged);
        } else if (event instanceof WorkerEvent.Saved saved) {
            parts.snapshotScheduler.onSaved(saved.work());
            parts.lifecycle.finishStops();

        } else if (event instanceof WorkerEvent.Range range) {
            parts.appends.onRead(range);
        } else if (event instanceof WorkerEvent.ChunkRead read) {
            parts.snapshotSender.onRead(read);
        } else if (event instanceof WorkerEvent.SendHostMessage tell) {
            parts.outbound.send(tell.hostId(), tell.message());
        } else if (event instanceof WorkerEvent.Response answer) {
            parts.server.deliver(answer);
        } else if (event instanceof WorkerEvent.OwnCall call) {
            parts.server.serve(call.request(), call.hostId());
        } else if (event instanceof WorkerEvent.HostDisabled out) {
            disableAll(out.reason());
        } else if (event instanceof WorkerEvent.Fenced fenced) {
            disableAll(fenced.reason());
            parts.records.onFenced(fenced.reason());
            parts.deletion.fail(new FlotillaException.Unavailable(Outcome.UNKNOWN, fenced.reason(), null));
        } else {
            peers.deliver(event);
        }
    }

    private void onDurable(WriteTask task) {
        parts.writes.onDurable(parts.timers.protocolNowNs());
        parts.context.storeStall().onProgress(parts.number);
        List<LogWrite> durable = task.batch.writes();
        for (int i = 0; i < durable.size(); i++) {
            LogWrite write = durable.get(i);
            for (int j = 0; j < write.blocks().size(); j++) {
                parts.counters.onLogBytes(write.blocks().get(j).length());
            }
            Replica replica = parts.groups.peek(write.key().groupId());
            if (replica != null
                    && replica.groupUid() == write.groupUid()
                    && Objects.equals(replica.key(), write.key())
                    && !parts.groups.steady().tryDeferDurable(replica, write.writeId(), parts.services)) {
                parts.groups.input(replica, new LocalInput.Durable(write.writeId()));
                parts.groups.processIfBatchIsFull();
            }
        }
        parts.writes.finish(task);
    }

    /** Handles a finished apply task, whose replica may have been stopped in the meantime. */
    private void onApplied(ApplyTask task) {
        Replica replica = task.replica();
        boolean synced = task.isSync(); // read before the replica reuses the task
        String problem = task.syncProblem();
        if (!replica.isRetired()) {
            parts.groups.onApplied(task);
        } else {
            replica.onApplied(task, parts.timers.protocolNowNs());
            parts.lifecycle.finishStops();
        }
        if (synced) {
            parts.compaction.onSynced(replica, problem);
        }
    }

    void disableAll(String reason) {
        parts.groups.disableAll(reason);
        parts.lifecycle.onFenced(reason);
        parts.drainer.fail(new FlotillaException.Unavailable(Outcome.UNKNOWN, reason, null));
    }
}
