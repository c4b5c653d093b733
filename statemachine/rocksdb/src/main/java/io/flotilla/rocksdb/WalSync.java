package io.flotilla.rocksdb;

import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Makes one database's batches durable. The engine's periodic syncs run beside the next batches. Thread safe.
 *
 * <p><b>Why it is safe.</b>
 *
 * <ol>
 *   <li>An index counts as durable only after RocksDB has got its batch, and an fsync that began later has succeeded.
 *       The engine keeps the log after that index.
 *   <li>After a failed fsync, a second one could succeed without the lost pages. So syncs run one at a time, and the
 *       first failure fails all later syncs.
 * </ol>
 */
final class WalSync {
    /** An applied index, and the {@linkplain RowCache.State#version version} of its batch. */
    private record Target(long index, long version) {}

    private final RowCache rows;
    private final Runnable fsync;
    private final BackgroundTask task;

    // These fields change under the lock, which is held during a sync.
    private @Nullable Target pending;
    private long durableIndex;
    private volatile @Nullable Throwable failure;

    /** @param fsync makes RocksDB's WAL durable, or throws */
    WalSync(RowCache rows, Runnable fsync, Executor executor) {
        this.rows = rows;
        this.fsync = fsync;
        this.task = new BackgroundTask(executor, this::finishPending);
    }

    /**
     * Starts a sync up to {@code appliedIndex}, and returns the index of the previous sync. Call it between batches.
     *
     * <p>Blocks only if the previous sync has not ended. The engine would otherwise call {@link #sync} and block as
     * long, and this way the result does not depend on timing, as the simulator requires. After a failure the result
     * stays behind, so the engine calls {@code sync}, which throws.
     */
    synchronized long advance(long appliedIndex) {
        finishPending();
        if (appliedIndex > durableIndex) {
            pending = new Target(appliedIndex, rows.startWriteBack());
            task.schedule();
        }
        return durableIndex;
    }

    /** Makes all committed batches durable. No background write or sync runs afterwards, until the next batch. */
    synchronized void sync() {
        rows.writeBack();
        syncWritten();
    }

    /** The failure of an fsync, or else of a write-back; null if there is none. Does not wait for a sync. */
    @Nullable
    Throwable failure() {
        return failure != null ? failure : rows.failure();
    }

    private synchronized void finishPending() {
        if (pending != null) {
            try {
                rows.writeBackUpTo(pending.version);
                syncWritten();
            } catch (RuntimeException e) {
                // the row cache or this class keeps the failure for the next sync or close
            }
        }
    }

    private void syncWritten() {
        if (failure != null) {
            throw Failures.again(rows.directory, failure);
        }
        try {
            fsync.run();
        } catch (RuntimeException | Error e) {
            failure = e;
            throw e;
        }
        if (pending != null) {
            durableIndex = pending.index;
            pending = null;
        }
    }
}
