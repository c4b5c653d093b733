package io.flotilla.engine.worker;

import io.flotilla.spi.WriteBatch;
import java.util.ArrayList;
import java.util.List;

/** An in-flight write batch. Ownership passes from the step worker to the log writer and back, for reuse. */
public final class WriteTask {
    public final WriteBatch batch = new WriteBatch();
    /** Actions to run on the step worker when the batch is durable. */
    public final List<Runnable> whenDurable = new ArrayList<>(0);

    public boolean isEmpty() {
        return batch.isEmpty();
    }

    public void clear() {
        batch.clear();
        whenDurable.clear();
    }
}
