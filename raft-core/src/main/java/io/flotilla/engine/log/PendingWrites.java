package io.flotilla.engine.log;

import io.flotilla.engine.worker.Inbox;
import io.flotilla.engine.worker.WriteTask;
import io.flotilla.model.LogWrite;
import io.flotilla.model.ReplicaKey;
import io.flotilla.spi.WriteBatch;
import java.util.ArrayList;

/** A step worker's write batches: the one being filled and those in flight. Owned by the step worker. */
public final class PendingWrites {
    private final WritesInFlight inFlight = new WritesInFlight();
    private final ArrayList<WriteTask> spare = new ArrayList<>();
    private WriteTask next = new WriteTask();
    private WriteTask latest = next;

    /** Adds to the log of a replica. */
    public void add(LogWrite write) {
        next.batch.writes().add(write);
    }

    /** Adds a small record. */
    public void add(WriteBatch.RecordWrite record) {
        next.batch.records().add(record);
    }

    /** Removes everything of a replica's log; what of it was on its way before is durable. */
    public void remove(ReplicaKey key) {
        next.batch.remove(key);
    }

    /** Does something once what was added last is durable. */
    public void whenDurable(Runnable action) {
        next.whenDurable.add(action);
    }

    /** Does something once everything added so far is durable: at once if it is. */
    public void afterAll(Runnable action) {
        if (!next.isEmpty()) {
            next.whenDurable.add(action);
        } else if (!inFlight.isEmpty()) {
            latest.whenDurable.add(action);
        } else {
            action.run();
        }
    }

    /** Ends a turn: hands the batch to the store unless enough are on their way, so that it goes on growing; true if it did. */
    public boolean submit(LogWriter writer, Inbox owner, long nowNs) {
        if (next.isEmpty() || !inFlight.hasRoom()) {
            return false;
        }
        latest = next;
        next = spare.isEmpty() ? new WriteTask() : spare.remove(spare.size() - 1);
        inFlight.onSubmitted(nowNs);
        writer.submit(latest, owner);
        return true;
    }

    /** A batch is durable; {@link #finish} follows when the replicas know. */
    public void onDurable(long nowNs) {
        inFlight.onDurable(nowNs);
    }

    /** Does what waited for the batch, which is then used again. */
    public void finish(WriteTask task) {
        for (int i = 0; i < task.whenDurable.size(); i++) {
            task.whenDurable.get(i).run();
        }
        task.clear();
        spare.add(task);
    }

    /** Batches on their way. */
    public int inFlight() {
        return inFlight.count();
    }

    /** How long the store has owed an answer; 0 when it owes none. */
    public long silentNs(long nowNs) {
        return inFlight.silentNs(nowNs);
    }
}
