package io.flotilla.example.benchmark.orders;

import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntFunction;

/** Starts calls at a fixed rate on its own thread, whether or not the earlier ones have ended. */
final class PacedCalls {
    /** The times are those of {@link #nowMs}. */
    record Ended(long startMs, long endMs, boolean isAnswered) {}

    private final Queue<CompletableFuture<Ended>> calls = new ConcurrentLinkedQueue<>();
    private final CompletableFuture<?> caller;
    private volatile boolean stopped;

    /** @param call gets the number of the call, from 0 */
    PacedCalls(double periodMs, IntFunction<CompletableFuture<?>> call) {
        caller = inThread(() -> {
            long firstMs = nowMs();
            for (int number = 0; !stopped; number++) {
                long startMs = nowMs();
                calls.add(call.apply(number).handle((any, failure) -> new Ended(startMs, nowMs(), failure == null)));
                waitUntil(firstMs + Math.round((number + 1) * periodMs));
            }
        });
    }

    /** Starts no further call, and waits for the others. */
    List<Ended> finish() {
        stopped = true;
        caller.join();
        return calls.stream().map(CompletableFuture::join).toList();
    }

    static CompletableFuture<?> inThread(Runnable work) {
        return CompletableFuture.runAsync(work, task -> {
            Thread thread = new Thread(task, "paced-calls");
            thread.setDaemon(true);
            thread.start();
        });
    }

    static long nowMs() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }

    static void waitUntil(long ms) {
        while (nowMs() < ms) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(ms - nowMs()));
        }
    }
}
