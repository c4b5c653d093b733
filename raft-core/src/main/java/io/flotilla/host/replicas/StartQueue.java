package io.flotilla.host.replicas;

import io.flotilla.engine.Engine;
import io.flotilla.engine.runtime.StartWatch;
import io.flotilla.request.EngineThreads;
import io.flotilla.snapshot.MeteredWork;
import io.flotilla.snapshot.SnapshotMeter;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Starts replicas in order. They run on the calling thread, whose locks and thread-local values a factory may need. Only if a
 * restore there is slow or hangs do the threads for restores take the starts that wait behind it. Thread safe.
 */
final class StartQueue {
    private record Waiting(Consumer<StartWatch.Start> start, CompletableFuture<@Nullable Void> done) {}

    private final Engine engine;
    private final Queue<Waiting> waiting = new ConcurrentLinkedQueue<>();

    StartQueue(Engine engine) {
        this.engine = engine;
    }

    /** Adds a start, and returns its outcome. */
    CompletableFuture<@Nullable Void> add(Consumer<StartWatch.Start> start) {
        Waiting added = new Waiting(start, new CompletableFuture<>());
        waiting.add(added);
        return added.done;
    }

    /** Runs starts on the calling thread until none waits. Some may still run on other threads then. */
    void runOnCaller() {
        for (Waiting next = waiting.poll(); next != null; next = waiting.poll()) {
            try {
                next.start.accept(new StartWatch.Start(new SnapshotMeter(), this::runInBackground));
                next.done.complete(null);
            } catch (RuntimeException e) {
                next.done.completeExceptionally(e);
            }
        }
    }

    /** Lets the threads for restores run the starts. Returns false if their queue is full, or the host is closing. */
    boolean runInBackground() {
        return waiting.isEmpty() || engine.runRestore(new BackgroundStart());
    }

    private final class BackgroundStart implements MeteredWork {
        private final SnapshotMeter meter = new SnapshotMeter();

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
            runInBackground(); // the pool replaces a slow thread only while a task is queued
            // A start waits for step workers and apply threads, but for no thread of this pool.
            EngineThreads.unmarkCurrentThread();
            try {
                next.start.accept(new StartWatch.Start(meter, () -> {}));
                next.done.complete(null);
            } catch (Throwable e) { // user code may throw anything
                next.done.completeExceptionally(e);
            } finally {
                EngineThreads.markCurrentThread();
            }
        }
    }
}
