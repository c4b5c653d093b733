package io.flotilla.engine.log;

import io.flotilla.engine.worker.Inbox;
import io.flotilla.engine.worker.WriteTask;
import io.flotilla.model.LogWrite;
import io.flotilla.model.ReplicaKey;
import io.flotilla.spi.WriteBatch;
import java.util.ArrayList;

/** A step worker's write batches: the one being filled and those in flight. Owned by the step worker. */
public final class PendingWrites {
    private static final int MAX_SPARE = 4;

    private final WritesInFlight inFlight = new WritesInFlight();
    private final ArrayList<WriteTask> spare = new ArrayList<>();
    private WriteTask next = new WriteTask();
    private WriteTask latest = next;

    public void add(LogWrite write) {
        next.batch.writes().add(write);
    }

    /** Adds a metadata record. */
    public void add(WriteBatch.RecordWrite record) {
        next.batch.records().add(record);
    }

    /** Deletes a replica's log. Its earlier writes must be durable. */
    public void remove(ReplicaKey key) {
        next.batch.remove(key);
    }

    /** Runs the action when the batch that is being filled is durable. */
    public void whenDurable(Runnable action) {
        next.whenDurable.add(action);
    }

    /** Runs the action once all writes so far are durable, which may be immediately. */
    public void whenAllDurable(Runnable action) {
        if (!next.isEmpty()) {
            next.whenDurable.add(action);
        } else if (!inFlight.isEmpty()) {
            latest.whenDurable.add(action);
        } else {
            action.run();
        }
    }

    /**
     * Submits the batch at the end of an iteration, and returns whether it did. It never waits, so that the next commit
     * includes it. The limits on proposals and on log memory bound the bytes in flight.
     */
    public boolean submit(LogWriter writer, Inbox owner, long nowNs) {
        if (next.isEmpty()) {
            return false;
        }
        latest = next;
        next = spare.isEmpty() ? new WriteTask() : spare.remove(spare.size() - 1);
        inFlight.onSubmitted(nowNs);
        writer.submit(latest, owner);
        return true;
    }

    /** Called when a batch is durable. Call {@link #finish} after notifying the replicas. */
    public void onDurable(long nowNs) {
        inFlight.onDurable(nowNs);
    }

    /** Runs the actions that waited for the batch, and keeps the batch for reuse. */
    public void finish(WriteTask task) {
        for (int i = 0; i < task.whenDurable.size(); i++) {
            task.whenDurable.get(i).run();
        }
        task.clear();
        if (spare.size() < MAX_SPARE) {
            spare.add(task);
        }
    }

    public int inFlight() {
        return inFlight.count();
    }

    /** How long the store has made no progress with batches in flight; 0 if there are none. */
    public long stallNs(long nowNs) {
        return inFlight.stallNs(nowNs);
    }
}
