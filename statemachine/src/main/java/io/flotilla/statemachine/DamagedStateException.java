package io.flotilla.statemachine;

import java.io.IOException;
import java.io.UncheckedIOException;
import org.jspecify.annotations.Nullable;

/**
 * Reports that this replica's stored state is damaged, for example because a checksum does not match. Any state machine
 * may throw it, also as the cause of another exception. Do not throw it for a bad query or a full disk. Every reader of
 * the status sees its message, so quote no data in it.
 *
 * <p>From a lookup, a state hash, {@code saveSnapshot} or a checkpoint, it fails that call and marks the replica as
 * damaged. From other calls, it has the effect of any exception. A damaged replica still votes and applies commands. It
 * appears in its host's health, hands over leadership if it can, and supplies no snapshot.
 *
 * <p>A snapshot that succeeds clears the mark, so snapshots must check all that lookups check.
 *
 * <p>The mark of an on-disk state survives restarts. The replica keeps the log that any member lacks, up to the limits
 * of the disk and the log's index, because that member may be the only sound copy. Its group does not sleep.
 */
public final class DamagedStateException extends UncheckedIOException {
    /** @param message names the damaged file or record */
    public DamagedStateException(String message) {
        this(message, null);
    }

    /** @param message names the damaged file or record */
    public DamagedStateException(String message, @Nullable Throwable cause) {
        super(message, cause instanceof IOException io ? io : new IOException(message, cause));
    }
}
