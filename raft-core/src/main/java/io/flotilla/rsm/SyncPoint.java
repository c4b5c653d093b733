package io.flotilla.rsm;

import io.flotilla.codec.StoredRecord.SessionsRecord;
import org.jspecify.annotations.Nullable;

/**
 * A state of an on-disk state machine up to which the log can be compacted, once that state is durable.
 *
 * @param commandIndex the last command in the state; 0 for none
 * @param sessions the session table of that state, which must be stored before the compaction; null if the stored table
 *     is still right
 */
public record SyncPoint(long commandIndex, @Nullable SessionsRecord sessions) {
    static final SyncPoint NONE = new SyncPoint(0, null);
}
