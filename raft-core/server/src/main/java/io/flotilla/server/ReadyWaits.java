package io.flotilla.server;

import io.flotilla.FlotillaException;
import io.flotilla.HostHealth;
import io.flotilla.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The callers of {@link ClusterServer#ready}. While there are any, one thread of the server reads the health for all of
 * them. Other threads complete their futures, so a callback that blocks delays no other caller. Thread safe.
 */
final class ReadyWaits {
    private static final long POLL_MS = 50;

    private record Wait(CompletableFuture<@Nullable Void> ready, long deadlineNs) {}

    private final String serverId;
    private final Supplier<HostHealth> health;
    /** Needs no shutdown, because idle threads end. */
    private final Executor threads;

    // These two are guarded by this.
    private final List<Wait> waits = new ArrayList<>();
    private boolean polling;

    private volatile boolean closed;

    ReadyWaits(String serverId, Supplier<HostHealth> health, ThreadFactory factory) {
        this.serverId = serverId;
        this.health = health;
        this.threads =
                new ThreadPoolExecutor(0, Integer.MAX_VALUE, 1, TimeUnit.SECONDS, new SynchronousQueue<>(), factory);
    }

    CompletableFuture<@Nullable Void> await(Duration timeout) {
        long timeoutMs = Math.min(timeout.toMillis(), TimeUnit.DAYS.toMillis(1));
        Wait wait = new Wait(new CompletableFuture<>(), System.nanoTime() + timeoutMs * 1_000_000);
        if (!tryEnd(wait, health.get(), Runnable::run)) {
            add(wait);
        }
        return wait.ready;
    }

    /** Fails the waiting callers, and all later ones. */
    synchronized void close() {
        closed = true;
        notifyAll();
    }

    private synchronized void add(Wait wait) {
        waits.add(wait);
        if (!polling) {
            threads.execute(this::poll);
            polling = true;
        }
    }

    private void poll() {
        while (pause()) {
            try {
                HostHealth now = health.get();
                synchronized (this) {
                    waits.removeIf(wait -> tryEnd(wait, now, threads));
                }
            } catch (RuntimeException | Error e) { // the problems of an extension come from user code
                failAll(e);
            }
        }
    }

    /** Returns false, and ends the polling, if no caller is left. */
    private synchronized boolean pause() {
        polling = !waits.isEmpty();
        try {
            if (polling && !closed) {
                TimeUnit.MILLISECONDS.timedWait(this, POLL_MS);
            }
        } catch (InterruptedException e) {
            failAll(e);
        }
        return polling;
    }

    private synchronized void failAll(Throwable cause) {
        var failure = new FlotillaException.Unavailable(
                Outcome.NOT_APPLIED, "the health of server " + serverId + " cannot be read: " + cause, cause);
        waits.forEach(wait -> threads.execute(() -> wait.ready.completeExceptionally(failure)));
        waits.clear();
    }

    private boolean tryEnd(Wait wait, HostHealth now, Executor completing) {
        if (closed) {
            completing.execute(() -> wait.ready.completeExceptionally(
                    new FlotillaException.Stopped(Outcome.NOT_APPLIED, "the server is closing")));
        } else if (now.ready()) {
            completing.execute(() -> wait.ready.complete(null));
        } else if (System.nanoTime() - wait.deadlineNs >= 0) {
            completing.execute(() -> wait.ready.completeExceptionally(new FlotillaException.DeadlineExceeded(
                    Outcome.NOT_APPLIED,
                    "server " + serverId + " is not ready: " + String.join("; ", now.problems()))));
        } else {
            return wait.ready.isDone();
        }
        return true;
    }
}
