package io.flotilla.rocksdb;

import io.flotilla.StateHash;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.StoppedException;
import io.flotilla.statemachine.managed.Timeouts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;

/**
 * One replica's RocksDB. It holds the {@link LastApplied} and the rows of {@link KeySpace#WHOLE}.
 *
 * <p>Writes go through the {@link RowCache} to RocksDB's WAL, and {@link #sync} syncs that. The engine may sync every
 * few seconds, so a flush for each sync would fill level 0 with tiny files.
 */
final class Database extends OpenDatabase {
    private final RowCache rows;
    private final WalSync walSync;
    private final Set<SnapshotView> hashViews = ConcurrentHashMap.newKeySet();

    /** Takes over {@code options}, even if it throws. */
    Database(CheckedOptions options, RowBudget budget, Path directory, Supplier<Disk> disk) throws IOException {
        super(options, directory, disk);
        this.rows = new RowCache(db, directory, budget, garbage);
        this.walSync = new WalSync(rows, this::fsyncWal, budget.syncs);
    }

    @Override
    void afterEachWrite(LongConsumer listener) {
        rows.afterEachWrite(bytes -> {
            onWritten();
            listener.accept(bytes);
        });
    }

    SnapshotView newSnapshot() {
        return new SnapshotView(rows, rows.retain());
    }

    /** A hash of the current state. */
    StateHash newHash() {
        return newHash(new SnapshotView(rows, rows.retainWritten()), hashViews);
    }

    BatchView newBatch() {
        return new BatchView(rows, rows.retain());
    }

    void sync() {
        walSync.sync();
    }

    /** See {@link WalSync#advance}. */
    long advanceDurableIndex(long appliedIndex) {
        return walSync.advance(appliedIndex);
    }

    /** The size of the rows that RocksDB does not have yet. Thread safe. */
    long unwrittenBytes() {
        return rows.unwrittenBytes();
    }

    /**
     * Builds, enlarges or drops the {@link KeyFilter}, as the gets need. Only the default order of keys has equal bytes
     * for equal keys. Blocks.
     */
    @Override
    void buildFilter() {
        if (rows.filter.mayGrow()) {
            whileOpen(() -> rows.filter.grow(db));
        } else if (rows.filter.isIdle()) {
            whileOpen(rows.filter::drop);
        }
        if (rows.filter.isWanted() && warnings().isEmpty()) {
            whileOpen(() -> rows.filter.buildIfWorthwhile(db, diskBytes(), this::isStopped));
        }
    }

    /** Call directly after {@link #sync}, so that the row cache has nothing to write meanwhile. */
    void checkpoint(Path target) throws IOException {
        try {
            Checkpoints.create(db, directory, target);
        } catch (RocksDBException e) {
            throw Failures.of(directory, e);
        } catch (NoSuchFileException e) {
            if (Files.isDirectory(target)
                    && options.dbPaths().isEmpty()
                    && options.cfPaths().isEmpty()) {
                throw Failures.damage(directory, "a file is missing: " + e.getMessage(), e);
            }
            throw e;
        }
    }

    void verifyCheckpoint(Path target, long index, StopSignal stop) throws IOException, StoppedException {
        try (Verifier verifier = new Verifier(options, target)) {
            verifier.checkCheckpoint(index, stop);
        } catch (RocksDBException e) {
            throw Failures.of(directory, e);
        }
    }

    void verify(StopSignal stop) throws StoppedException {
        try (Verifier verifier = new Verifier(options, directory)) {
            db.disableFileDeletions();
            try {
                verifier.checkData(db, stop);
            } finally {
                db.enableFileDeletions();
            }
        } catch (RocksDBException e) {
            throw Failures.of(directory, e);
        }
    }

    /**
     * Unlike an abort, the cancellation ends a compaction at its next key, and waits for none. It also fails a stalled
     * write. So it follows the write-back, but not after a long time: a stall for lack of space may never end.
     */
    @Override
    void finishWrites() {
        CompletableFuture<Boolean> written = new CompletableFuture<>();
        CompletableFuture<Void> cancelled =
                Timeouts.completeAfter(written, false, CLOSE_STALL_MS).thenRun(this::cancel);
        try {
            rows.writeBackForClose();
        } finally {
            written.complete(true);
            cancelled.join();
        }
    }

    @Override
    void cancel() {
        rows.abandon();
        super.cancel();
    }

    @Override
    @Nullable
    Throwable failure() {
        return walSync.failure();
    }

    @Override
    void releaseViews() {
        dropHashes(hashViews);
        rows.close();
    }
}
