package io.flotilla.rocksdb;

import io.flotilla.statemachine.DamagedStateException;
import io.flotilla.statemachine.StorageFullException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/** Translates RocksDB's errors, and tells damage from other failures, such as a full disk. */
final class Failures {
    /** Java's status has no subcode for a file that is missing or that the disk cannot read. */
    private static final Pattern LOST_FILE =
            Pattern.compile("\\.(sst|blob): No such file|While (pread|reading).*: Input/output error");

    /** The lock of another process, or of this one. */
    private static final Pattern LOCKED = Pattern.compile("While lock file|lock hold by current process");

    private Failures() {}

    static UncheckedIOException of(Path directory, RocksDBException cause) {
        String message = String.valueOf(cause.getMessage());
        if (hasCode(cause, Status.Code.Corruption) || LOST_FILE.matcher(message).find()) {
            return damage(directory, message, cause);
        }
        String text = "RocksDB failed in " + directory + ": " + message;
        if (LOCKED.matcher(message).find()) {
            text += "; the database is open already. Stop its other user, or give this host its own directory";
        }
        // A new instance is safe even after a failed fsync: its recovery copies the valid WAL into a synced table.
        boolean full = cause.getStatus() != null && cause.getStatus().getSubCode() == Status.SubCode.NoSpace;
        return new UncheckedIOException(new IOException(text, full ? new StorageFullException(text, cause) : cause));
    }

    /** The exception for each call after a failed write or sync. */
    static RuntimeException again(Path directory, Throwable first) {
        return first instanceof RuntimeException same ? same : earlier(directory, first);
    }

    static IllegalStateException earlier(Path directory, Throwable first) {
        return new IllegalStateException(
                "an earlier write to RocksDB in " + directory + " has failed: " + first, first);
    }

    static boolean hasCode(RocksDBException failure, Status.Code code) {
        return failure.getStatus() != null && failure.getStatus().getCode() == code;
    }

    static DamagedStateException damage(Path directory, String finding) {
        return damage(directory, finding, null);
    }

    static DamagedStateException damage(Path directory, String finding, @Nullable Throwable cause) {
        String remedy = SharedFiles.isShared(directory)
                ? "it holds all groups of this host. While their other replicas are sound, stop the host, move the directory"
                        + " all-groups away, start the host, and call Groups.rebuild for each group that fails to start"
                : "rebuild or replace the replica";
        return new DamagedStateException(
                "the RocksDB database in " + directory + " is damaged: " + finding + "; " + remedy, cause);
    }
}
