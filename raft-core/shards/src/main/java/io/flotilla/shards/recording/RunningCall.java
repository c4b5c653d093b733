package io.flotilla.shards.recording;

import io.flotilla.request.EngineThreads;
import io.flotilla.request.TaskThread;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.partition.CallWatch;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * One run of a handler. Its lock decides between the handler's return and its detachment: the handler's thread cannot
 * pass {@link #end} while the watchdog ends the batch in its place.
 */
final class RunningCall {
    final long group;
    final CallWatch.Kind kind;
    final byte[] key;
    final long startMs;
    final RevocableView view;
    final Thread thread = Thread.currentThread();

    // Only the watchdog writes these.
    volatile int checks;
    long firstHeapBytes;
    boolean loggedHeap;
    boolean loggedHung;
    boolean revoking;

    private final @Nullable TaskThread taskThread = EngineThreads.taskThread();
    private final Runnable endBatch;
    private boolean ended;
    /** Null unless the call is detached. */
    private volatile @Nullable BooleanSupplier stateIsStopping;

    /** @param endBatch runs on the watchdog's thread if the call is detached */
    RunningCall(long group, CallWatch.Kind kind, byte[] key, long startMs, RevocableView view, Runnable endBatch) {
        this.group = group;
        this.kind = kind;
        this.key = key;
        this.startMs = startMs;
        this.view = view;
        this.endBatch = endBatch;
    }

    boolean isQuery() {
        return kind == CallWatch.Kind.READ;
    }

    /** False for a call that runs inline, as in a test without a host. */
    boolean isOnPool() {
        return taskThread != null;
    }

    boolean isDetached() {
        return stateIsStopping != null;
    }

    boolean isStateStopping() {
        BooleanSupplier stopping = stateIsStopping;
        return stopping != null && stopping.getAsBoolean();
    }

    /** @param holdKey runs before the group continues, and only if the call is detached */
    synchronized void tryDetach(Runnable holdKey) {
        if (!ended && taskThread != null) {
            stateIsStopping = taskThread.tryDetach(() -> {
                endBatch.run();
                holdKey.run();
            });
        }
    }

    /** Called when the handler has returned. Returns whether the call is detached, which cannot change afterwards. */
    boolean end() {
        synchronized (this) {
            ended = true;
        }
        view.onCallEnded();
        return isDetached();
    }

    /** @param withKey false for a text that any client may read */
    String describe(long nowMs, boolean withKey) {
        return "a " + (isQuery() ? "query" : kind.text()) + (withKey ? " of key " + RowKeys.describe(key) : "")
                + " has run for " + (nowMs - startMs) / 1_000 + " s";
    }
}
