package io.flotilla.engine.log;

import io.flotilla.HostMetrics;
import io.flotilla.engine.worker.Inbox;
import io.flotilla.engine.worker.WorkerEvent;
import io.flotilla.engine.worker.WriteTask;
import io.flotilla.request.Measurements;
import io.flotilla.spi.AgentRunner;
import io.flotilla.spi.Clock;
import io.flotilla.spi.EngineAgent;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.StoreFullException;
import io.flotilla.spi.WriteBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The single writer of a log store. Makes all pending batches durable in one commit and notifies the step workers.
 * Batches that arrive during an fsync share the next one (group commit). It is the only agent that blocks on log writes
 * and fsync, and has a dedicated thread.
 *
 * <p>If the store is full, batches stay queued in order and are retried. Any other failure fences the store: it is
 * never written again, and every step worker is notified.
 */
public final class LogWriter implements EngineAgent {
    private static final Logger LOG = LoggerFactory.getLogger(LogWriter.class);
    private static final long FULL_RETRY_NS = 200_000_000L;

    /** Piggybacks metadata records on other commits. Called by the log writer. */
    public interface Companion {
        Companion NONE = new Companion() {
            @Override
            public void addTo(WriteBatch batch, long nowNs) {}

            @Override
            public void onSaved() {}
        };

        /** Called before each attempt to commit the batch. */
        void addTo(WriteBatch batch, long nowNs);

        /** Called when the batch is durable. */
        void onSaved();
    }

    /** A batch, and the step worker that is notified when it is durable. */
    private record Entry(WriteTask task, Inbox owner) {}

    private final LogDb store;
    private final Clock clock;
    private final Consumer<WorkerEvent> allWorkers;
    private final Companion companion;
    private final Measurements metrics;
    /** Bounded by the limits on the memory of proposals and log entries. */
    private final ConcurrentLinkedQueue<Entry> inbox = new ConcurrentLinkedQueue<>();

    private final List<Entry> taken = new ArrayList<>();
    private final WriteBatch merged = new WriteBatch();
    private long retryAtNs = Long.MAX_VALUE;
    private volatile @Nullable String fenced;
    private volatile boolean full;
    private volatile boolean saving;
    private volatile long savingSinceNs;
    private final AtomicLong shortestCommitNs = new AtomicLong(Long.MAX_VALUE);
    private AgentRunner.@Nullable Running running;

    /** @param allWorkers sends an event to every step worker */
    public LogWriter(
            LogDb store, Clock clock, Consumer<WorkerEvent> allWorkers, Companion companion, Measurements metrics) {
        this.metrics = metrics;
        this.store = store;
        this.clock = clock;
        this.allWorkers = allWorkers;
        this.companion = companion;
    }

    public void setAgentHandle(AgentRunner.Running handle) {
        running = handle;
    }

    /** Queues a batch. Called by step workers. */
    void submit(WriteTask task, Inbox owner) {
        inbox.add(new Entry(task, owner));
        AgentRunner.Running handle = running;
        if (handle != null) {
            handle.wake();
        }
    }

    /** True while the store has no space: proposals are refused meanwhile. */
    public boolean isFull() {
        return full;
    }

    /** How long the current commit has taken, in nanoseconds; 0 if none is in progress. Thread safe. */
    public long currentCommitAgeNs() {
        long since = savingSinceNs;
        return saving ? Math.max(0, clock.nanoTime() - since) : 0;
    }

    /**
     * The duration of the fastest commit since the last call; {@code Long.MAX_VALUE} if none has ended. Thread safe.
     */
    public long takeShortestCommitNs() {
        return shortestCommitNs.getAndSet(Long.MAX_VALUE);
    }

    /** Why the store has failed; null while it works. */
    public @Nullable String fenceReason() {
        return fenced;
    }

    @Override
    public int doWork() {
        if (fenced != null) {
            return discardBatches();
        }
        for (Entry entry = inbox.poll(); entry != null; entry = inbox.poll()) {
            taken.add(entry);
            merged.addAll(entry.task.batch);
        }
        if (taken.isEmpty() || (full && clock.nanoTime() - retryAtNs < 0)) {
            return 0;
        }
        savingSinceNs = clock.nanoTime();
        saving = true;
        companion.addTo(merged, savingSinceNs);
        try {
            store.save(merged);
        } catch (StoreFullException e) {
            waitForSpace(e);
            return 0;
        } catch (LogDbException | RuntimeException e) {
            fence(e);
            return 1;
        } finally {
            saving = false;
        }
        companion.onSaved();
        shortestCommitNs.accumulateAndGet(clock.nanoTime() - savingSinceNs, Math::min);
        metrics.recordSince(HostMetrics.Sample.FSYNC_NS, savingSinceNs);
        metrics.record(HostMetrics.Sample.FSYNC_WRITES, merged.writes().size());
        if (full) {
            full = false;
            retryAtNs = Long.MAX_VALUE;
            LOG.info("log store has space again");
        }
        for (int i = 0; i < taken.size(); i++) {
            taken.get(i).owner.post(new WorkerEvent.Durable(taken.get(i).task));
        }
        int count = taken.size();
        taken.clear();
        merged.clear();
        return count;
    }

    @Override
    public long nextDeadlineNs() {
        return retryAtNs;
    }

    @Override
    public String roleName() {
        return "log";
    }

    private void waitForSpace(StoreFullException e) {
        if (!full) {
            full = true;
            LOG.error("log store is full, writes wait for space and proposals are refused: {}", e.getMessage());
        }
        retryAtNs = clock.nanoTime() + FULL_RETRY_NS;
    }

    private void fence(Exception e) {
        fenced = String.valueOf(e.getMessage());
        // Cancel the retry of a full store. A deadline that stays in the past would make the thread spin.
        retryAtNs = Long.MAX_VALUE;
        LOG.error("log store is fenced after a failure: this host no longer acknowledges writes", e);
        taken.clear();
        merged.clear();
        allWorkers.accept(new WorkerEvent.Fenced("the log store failed: " + e.getMessage()));
    }

    private int discardBatches() {
        int count = 0;
        while (inbox.poll() != null) {
            count++;
        }
        return count;
    }
}
