package io.flotilla.engine.snapshot;

import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Runs the reads for one member's transfer in order, on one file thread at a time. A storage that hangs on one file
 * thus blocks only one thread. Thread safe.
 */
final class ChunkReads {
    private final SnapshotResources transfers;
    private final ArrayDeque<Runnable> queued = new ArrayDeque<>();
    private boolean running;

    ChunkReads(SnapshotResources transfers) {
        this.transfers = transfers;
    }

    /** Queues a read, which must not throw; false if the pool's queue is full or the host is closing. */
    synchronized boolean submit(Runnable read) {
        queued.add(read);
        if (!running) {
            running = true;
            if (!transfers.submitFileIo(this::runAll)) {
                running = false;
                queued.clear();
                return false;
            }
        }
        return true;
    }

    synchronized boolean isIdle() {
        return !running;
    }

    private void runAll() {
        for (Runnable read = next(); read != null; read = next()) {
            read.run();
        }
    }

    private synchronized @Nullable Runnable next() {
        running = !queued.isEmpty();
        return queued.poll();
    }
}
