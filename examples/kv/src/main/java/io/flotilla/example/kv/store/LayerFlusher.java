package io.flotilla.example.kv.store;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The thread that writes pending layers of a {@link KvStore} to disk, every three seconds or when one is large. */
final class LayerFlusher implements Runnable, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LayerFlusher.class);
    private static final long POLL_MS = 500;

    /** A long interval coalesces repeated writes to a key, and competes less with the Raft log's fsyncs. */
    private static final long INTERVAL_NS = TimeUnit.SECONDS.toNanos(3);

    private final KvStore store;
    private final PageFaults faults;
    private final Thread thread = new Thread(this, "kv-flusher");
    private volatile boolean stopped;
    private boolean isFailing;

    /** @param faults sampled by this thread too */
    LayerFlusher(KvStore store, PageFaults faults) {
        this.store = store;
        this.faults = faults;
        thread.setDaemon(true);
    }

    void start() {
        thread.start();
    }

    /** Reports the size of the active layer, and wakes the thread if it is due for a flush. */
    void onLayerSize(long sizeBytes) {
        if (sizeBytes >= KvStore.LAYER_BYTES) {
            LockSupport.unpark(thread);
        }
    }

    @Override
    public void run() {
        long flushedNs = System.nanoTime();
        while (!stopped && store.failure() == null) {
            LockSupport.parkNanos(this, TimeUnit.MILLISECONDS.toNanos(POLL_MS));
            if (stopped) {
                return;
            }
            faults.sample();
            if (isFailing
                    || store.pendingBytes() >= KvStore.LAYER_BYTES
                    || System.nanoTime() - flushedNs >= INTERVAL_NS) {
                flushOnce();
                flushedNs = System.nanoTime();
            }
        }
    }

    /** Stops the thread, and waits for a flush in progress. */
    @Override
    public void close() {
        stopped = true;
        LockSupport.unpark(thread);
        try {
            thread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void flushOnce() {
        try {
            store.flush();
            if (isFailing) {
                isFailing = false;
                LOG.info("flushing to the key-value store has resumed");
            }
        } catch (KvStoreException e) {
            if (!isFailing) {
                isFailing = true;
                LOG.error("cannot flush applied commands to the key-value store: {}", e.getMessage());
            }
        }
    }
}
