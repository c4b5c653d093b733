package io.flotilla.rocksdb;

import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;

/**
 * Finds out whether a {@link SharedDatabase} refuses writes, even if no group writes. A compaction may have met damage,
 * and RocksDB does not resume after every error. Thread safe.
 */
final class WriteProbe {
    /** RocksDB looks for free space every five seconds, which is also the period of the probes. */
    private static final int MAX_FAILURES = 4;

    private final SharedDatabase database;
    private volatile boolean suspected;
    private volatile @Nullable String refusal;
    /** Guarded by {@code this}. */
    private int failuresWithRoom;

    WriteProbe(SharedDatabase database) {
        this.database = database;
    }

    /** Reports the failure of a write. RocksDB resumes by itself after a full disk, so that is probed later. */
    void onFailure(RocksDBException cause) {
        suspected = true;
        if (refusal == null && !Failures.isFull(cause)) {
            run(true);
        }
    }

    synchronized void run(boolean hadError) {
        if (!suspected && !hadError) {
            return;
        }
        suspected = false;
        RocksDBException failure = database.writeNothing();
        boolean full = failure != null && Failures.isFull(failure);
        failuresWithRoom = full && database.disk().hasRoomToResume() ? failuresWithRoom + 1 : 0;
        refusal = failure == null || (full && failuresWithRoom < MAX_FAILURES)
                ? null
                : "the store in " + database.files.path() + " refuses all writes; check the disk, and restart the"
                        + " process (" + (Failures.isDamage(failure) ? "it is damaged: " : "") + failure.getMessage()
                        + ")";
        if (failure != null) {
            suspected = true;
        }
    }

    /** Why the store refuses writes although its disk has room, with the remedy; null if it does not. */
    @Nullable
    String refusal() {
        return refusal;
    }
}
