package io.flotilla.rocksdb;

import java.io.UncheckedIOException;
import java.util.List;
import org.rocksdb.WriteBatch;

/**
 * Finds out why a {@link SharedDatabase} refuses writes, even if no group writes. A compaction may have met damage, and
 * RocksDB does not resume after every error. One thread runs it, and any thread reads the result.
 */
final class WriteProbe {
    /** RocksDB looks for free space every five seconds, which is also the period of the probes. */
    private static final int MAX_FAILURES = 4;

    private final SharedDatabase database;
    private volatile boolean suspected;
    private volatile List<String> problems = List.of();
    private int failuresWithRoom;

    WriteProbe(SharedDatabase database) {
        this.database = database;
    }

    /** Thread safe. */
    void onFailure() {
        suspected = true;
    }

    void run(boolean hadBackgroundError) {
        if ((!suspected && !hadBackgroundError) || database.isStopped()) {
            return;
        }
        suspected = false;
        try (WriteBatch nothing = new WriteBatch()) {
            database.tryWrite(nothing);
            failuresWithRoom = 0;
            problems = List.of();
        } catch (UncheckedIOException e) {
            failuresWithRoom = database.disk().hasRoomToResume() ? failuresWithRoom + 1 : 0;
            problems = failuresWithRoom < MAX_FAILURES
                    ? List.of()
                    : List.of("it refuses all writes although its disk has room (" + e.getMessage()
                            + "); check the disk, and restart the process");
        }
    }

    List<String> problems() {
        return problems;
    }
}
