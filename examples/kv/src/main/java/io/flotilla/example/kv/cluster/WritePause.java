package io.flotilla.example.kv.cluster;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds back this node's writes while a {@link BackupCut} is taken. A pause ends by itself, early enough for the writes
 * to meet their deadlines. Thread safe.
 */
public final class WritePause {
    private static final Duration MAX = Duration.ofSeconds(2);

    /** Runs a task when a pause has lasted as long as it may. */
    private final Executor timer;

    // Guarded by this.
    private int inFlight;
    private @Nullable Pause current;

    private static final class Pause {
        final Set<Long> backups = new HashSet<>();
        final List<CompletableFuture<@Nullable Void>> held = new ArrayList<>();
        final CompletableFuture<@Nullable Void> drained = new CompletableFuture<>();
    }

    public WritePause(Duration requestTimeout) {
        this(CompletableFuture.delayedExecutor(limit(requestTimeout).toNanos(), TimeUnit.NANOSECONDS, Runnable::run));
    }

    WritePause(Executor timer) {
        this.timer = timer;
    }

    static Duration limit(Duration requestTimeout) {
        Duration half = requestTimeout.dividedBy(2);
        return half.compareTo(MAX) < 0 ? half : MAX;
    }

    /** Starts a write now, or when the pause ends. */
    <T> CompletableFuture<T> run(Supplier<CompletableFuture<T>> write) {
        return admit().thenCompose(admitted -> write.get()).whenComplete((result, failure) -> onWriteDone());
    }

    private synchronized CompletableFuture<@Nullable Void> admit() {
        if (current == null) {
            inFlight++;
            return CompletableFuture.completedFuture(null);
        }
        CompletableFuture<@Nullable Void> turn = new CompletableFuture<>();
        current.held.add(turn);
        return turn;
    }

    private void onWriteDone() {
        Pause drained;
        synchronized (this) {
            drained = --inFlight == 0 ? current : null;
        }
        if (drained != null) {
            drained.drained.complete(null);
        }
    }

    /**
     * Begins a pause, or joins the current one without extending it. Completes once no write is in flight, or the pause
     * has ended.
     */
    synchronized CompletableFuture<@Nullable Void> begin(long backup) {
        Pause pause = current;
        if (pause == null) {
            Pause begun = new Pause();
            if (inFlight == 0) {
                begun.drained.complete(null);
            }
            timer.execute(() -> release(begun));
            pause = begun;
            current = begun;
        }
        pause.backups.add(backup);
        return pause.drained;
    }

    /** Ends the pause, unless another backup shares it. */
    void end(long backup) {
        Pause pause;
        synchronized (this) {
            pause = current;
            if (pause == null || !pause.backups.remove(backup) || !pause.backups.isEmpty()) {
                return;
            }
        }
        release(pause);
    }

    private void release(Pause pause) {
        synchronized (this) {
            if (current != pause) {
                return;
            }
            current = null;
            inFlight += pause.held.size();
        }
        pause.held.forEach(turn -> turn.complete(null));
        pause.drained.complete(null);
    }
}
