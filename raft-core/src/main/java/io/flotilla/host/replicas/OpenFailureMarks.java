package io.flotilla.host.replicas;

import io.flotilla.codec.RecordCodec;
import io.flotilla.codec.StoredRecord.QuarantineRecord;
import io.flotilla.engine.Engine;
import io.flotilla.engine.identity.RecordKeys;
import io.flotilla.spi.WriteBatch.RecordWrite;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Stores which replicas failed to open their state. An offline tool lacks the state machine, and could not tell
 * otherwise. A mark never prevents the next start.
 */
final class OpenFailureMarks {
    private OpenFailureMarks() {}

    /**
     * Stores or deletes the mark in the background, if it changes.
     *
     * @param reason null if the state has opened
     */
    static void update(Engine engine, ReplicaCatalog.Entry entry, @Nullable String reason) {
        if (Objects.equals(entry.unopened, reason) || engine.health().failure() != null) {
            return;
        }
        entry.unopened = reason;
        long groupId = entry.group.groupId();
        byte[] mark = reason == null
                ? null
                : RecordCodec.encode(new QuarantineRecord(groupId, entry.group.replicaId(), reason));
        var unused = engine.workers().saveRecord(groupId, new RecordWrite(RecordKeys.unopenedKey(groupId), mark));
    }
}
