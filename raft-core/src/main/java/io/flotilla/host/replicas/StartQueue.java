package io.flotilla.host.replicas;

import io.flotilla.FlotillaException;
import io.flotilla.engine.runtime.HostThreads;
import io.flotilla.request.EngineThreads;
import io.flotilla.snapshot.MeteredWork;
import io.flotilla.snapshot.SnapshotMeter;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Starts replicas on the threads for restores, where one that is slow or hangs gives up its place. It keeps one task in
 * the pool's queue, so that the installs of snapshots do not wait behind thousands of starts. Thread safe.
 */
public final class StartQueue {
    private record Waiting(Consumer<SnapshotMeter> start, CompletableFuture<@Nullable Void> done) {}

    private final HostThreads threads;
    private final Queue<Waiting> waiting = new ConcurrentLinkedQueue<>();

    StartQueue(HostThreads threads) {
        this.threads = threads;
    }

    /** Adds a start, and returns its outcome. Call before {@link #submit}. */
    public CompletableFuture<@Nullable Void> add(Consumer<SnapshotMeter> start) {
        Waiting added = new Waiting(start, new CompletableFuture<>());
        waiting.add(added);
        return added.done;
    }

    /**
     * Begins to run the starts. Returns false, and fails those that wait, if the pool is full or the host is closing.
     */
    public boolean submit() {
        if (waiting.isEmpty() || threads.recoveries.offer(new Task())) {
            return true;
        }
        failWaiting(new FlotillaException.Busy("too many restores are queued, or the host is closing; try again"));
        return false;
    }

    private void failWaiting(FlotillaException cause) {
        for (Waiting next = waiting.poll(); next != null; next = waiting.poll()) {
            next.done.completeExceptionally(cause);
        }
    }

    private final class Task implements MeteredWork {
        private final SnapshotMeter meter = new SnapshotMeter();
        private volatile @Nullable Waiting running;

        @Override
        public SnapshotMeter meter() {
            return meter;
        }

        @Override
        public void run() {
            Waiting next = waiting.poll();
            if (next == null) {
                return;
            }
            running = next;
            submit();
            // A start waits for step workers and apply threads, but for no thread of this pool.
            EngineThreads.unmarkCurrentThread();
            try {
                next.start.accept(meter);
                next.done.complete(null);
            } catch (Throwable e) { // user code may throw anything
                next.done.completeExceptionally(e);
            } finally {
                EngineThreads.markCurrentThread();
            }
        }

        @Override
        public void abandon(FlotillaException cause) {
            Waiting own = running;
            if (own != null) {
                own.done.completeExceptionally(cause);
            }
            failWaiting(cause);
        }
    }
}
