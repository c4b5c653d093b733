package io.flotilla.engine.log;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.engine.worker.Control;
import io.flotilla.replica.ReplicaServices;
import java.util.ArrayList;
import org.jspecify.annotations.Nullable;

/** Pending writes of metadata records, and the callers waiting for them to be durable. Owned by the step worker. */
public final class RecordWrites {
    private final PendingWrites writes;
    private final ReplicaServices services;
    /** The writes in flight. */
    private final ArrayList<Control.Save> saving = new ArrayList<>(0);

    private @Nullable String fenced;

    public RecordWrites(PendingWrites writes, ReplicaServices services) {
        this.writes = writes;
        this.services = services;
    }

    public void save(Control.Save save) {
        String reason = fenced;
        if (reason != null) {
            fail(save, Outcome.NOT_APPLIED, reason);
            return;
        }
        saving.add(save);
        Runnable done = () -> {
            saving.remove(save);
            save.durable().complete(null);
        };
        if (save.write() == null) {
            writes.whenAllDurable(done);
        } else {
            writes.add(save.write());
            writes.whenDurable(done);
        }
    }

    /** Called when the log store has failed. */
    public void onFenced(String reason) {
        fenced = reason;
        saving.forEach(save -> fail(save, Outcome.UNKNOWN, reason));
        saving.clear();
    }

    private void fail(Control.Save save, Outcome outcome, String reason) {
        FlotillaException cause = new FlotillaException.Unavailable(outcome, reason, null);
        services.runCallback(() -> save.durable().completeExceptionally(cause));
    }

    /** Called when the worker has stopped. */
    public void close(FlotillaException cause) {
        saving.forEach(save -> save.durable().completeExceptionally(cause));
        saving.clear();
    }
}
