package io.flotilla.rocksdb;

import io.flotilla.statemachine.DamagedStateException;
import io.flotilla.statemachine.StorageFullException;
import io.flotilla.statemachine.managed.StoreFailedException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/** Translates RocksDB's errors, and tells damage from other failures, such as a full disk. */
final class Failures {
    // These are RocksDB's own words. Those of the C library follow them, and depend on the library and the locale.
    private static final Pattern FAILED_READ = Pattern.compile("While (pread|reading)");
    private static final Pattern TABLE_FILE = Pattern.compile("\\.(sst|blob): ");

    /** The lock of another process, or of this one. */
    private static final Pattern LOCKED = Pattern.compile("While lock file|lock hold by current process");

    /** The remedy for a shared store that no repair can read. */
    static final String REPLACE_STORE = "it holds all groups of this host. While their other replicas are sound, stop"
            + " the host, move the directory all-groups off its disk, start the host, and call Groups.rebuild for each group"
            + " that fails to start";

    private static final String REPLACE_REPLICA = "rebuild or replace the replica";

    private Failures() {}

    static boolean isDamage(RocksDBException failure) {
        String message = String.valueOf(failure.getMessage());
        return hasCode(failure, Status.Code.Corruption)
                || FAILED_READ.matcher(message).find()
                || (isMissingFile(failure) && TABLE_FILE.matcher(message).find());
    }

    /** Java has no name for RocksDB's subcode PathNotFound, which is the only such subcode of an error of a file. */
    private static boolean isMissingFile(RocksDBException failure) {
        return hasCode(failure, Status.Code.IOError) && failure.getStatus().getSubCode() == Status.SubCode.Undefined;
    }

    static boolean isFull(RocksDBException failure) {
        return failure.getStatus() != null && failure.getStatus().getSubCode() == Status.SubCode.NoSpace;
    }

    /** The cause of an exception from {@link #of} for a full disk; otherwise null. */
    static @Nullable StorageFullException fullDiskOf(UncheckedIOException failure) {
        return Objects.requireNonNull(failure.getCause()).getCause() instanceof StorageFullException full ? full : null;
    }

    /** For a read in an open shared store. Only damage belongs to the replica that reads. */
    static UncheckedIOException ofSharedRead(Path directory, RocksDBException cause) {
        return isDamage(cause)
                ? damage(directory, String.valueOf(cause.getMessage()), REPLACE_REPLICA, cause)
                : ofSharedWrite(directory, cause);
    }

    /** For a write in a shared store. A batch is atomic, so no failure harms the replica that writes. */
    static UncheckedIOException ofSharedWrite(Path directory, RocksDBException cause) {
        String text = "RocksDB failed in " + directory + ": " + cause.getMessage();
        return isFull(cause)
                ? of(directory, cause)
                : new UncheckedIOException(text, new StoreFailedException(text, cause));
    }

    static UncheckedIOException of(Path directory, RocksDBException cause) {
        String message = String.valueOf(cause.getMessage());
        if (isDamage(cause)) {
            return damage(directory, message, cause);
        }
        String text = "RocksDB failed in " + directory + ": " + message;
        if (LOCKED.matcher(message).find()) {
            text += "; the database is open already. Stop its other user, or give this host its own directory";
        }
        // A new instance is safe even after a failed fsync: its recovery copies the valid WAL into a synced table.
        return new UncheckedIOException(
                new IOException(text, isFull(cause) ? new StorageFullException(text, cause) : cause));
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
        return damage(directory, finding, SharedFiles.isShared(directory) ? REPLACE_STORE : REPLACE_REPLICA, cause);
    }

    private static DamagedStateException damage(
            Path directory, String finding, String remedy, @Nullable Throwable cause) {
        return new DamagedStateException(
                "the RocksDB database in " + directory + " is damaged: " + finding + "; " + remedy, cause);
    }
}
