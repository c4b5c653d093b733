package io.flotilla.engine.snapshot;

import io.flotilla.spi.SnapshotStorage;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the snapshot files that nothing needs any more. That takes no snapshot thread and no write to the log store,
 * so it works while saves hang and while the disk is full. Thread safe.
 */
final class ObsoleteFiles {
    private static final Logger LOG = LoggerFactory.getLogger(ObsoleteFiles.class);
    /** With a storage that always fails, further files stay until the next start. */
    private static final int MAX_RETRIED = 1024;

    private static final long RETRY_NS = 10_000_000_000L;

    private final SnapshotStorage storage;
    private final Predicate<Runnable> fileThreads;
    private final Queue<String> queued = new ConcurrentLinkedQueue<>();
    private final Queue<String> failed = new ConcurrentLinkedQueue<>();
    private volatile long retriedNs;

    ObsoleteFiles(SnapshotStorage storage, Predicate<Runnable> fileThreads, long nowNs) {
        this.storage = storage;
        this.fileThreads = fileThreads;
        this.retriedNs = nowNs;
    }

    /** Deletes a file soon. Its name must never be used again. */
    void delete(String name) {
        queued.add(name);
        submit(queued);
    }

    /** Repeats the deletions that have failed or found no thread. Call about once a second. */
    void retry(long nowNs) {
        if (nowNs - retriedNs >= RETRY_NS) {
            retriedNs = nowNs;
            submit(queued);
            submit(failed);
        }
    }

    private void submit(Queue<String> names) {
        if (!names.isEmpty()) {
            var unused = fileThreads.test(() -> deleteAll(names));
        }
    }

    @SuppressWarnings("ReferenceEquality") // identity is meant
    private void deleteAll(Queue<String> names) {
        for (String name = names.poll(); name != null; name = names.poll()) {
            try {
                storage.delete(name);
            } catch (Throwable e) { // a user-supplied storage may throw anything
                if (failed.size() < MAX_RETRIED) {
                    failed.add(name);
                }
                if (names == failed) {
                    return;
                }
                LOG.warn("cannot delete obsolete snapshot {}, and will retry: {}", name, e.toString());
            }
        }
    }
}
