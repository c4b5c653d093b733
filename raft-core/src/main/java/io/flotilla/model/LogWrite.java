package io.flotilla.model;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One group's part of a log store batch.
 *
 * @param key the replica
 * @param groupUid the seed of the blocks' checksums
 * @param writeId the group's write sequence number; starts at 1 and continues across restarts
 * @param hardState the term, vote and commit hint to persist; null if term and vote are unchanged
 * @param commitHint the current commit index; never decreases, and never triggers a write by itself
 * @param blocks consecutive blocks that replace all entries from their first index on; may be empty
 * @param compactTo entries up to and including this index are no longer needed; 0 for no change
 * @param start if not null, the log is cleared and restarts after this entry before {@code blocks} are appended;
 *     {@code commitHint} must be at least its index
 */
public record LogWrite(
        ReplicaKey key,
        long groupUid,
        long writeId,
        @Nullable HardState hardState,
        long commitHint,
        List<EntryBlock> blocks,
        long compactTo,
        @Nullable LogStart start) {
    public LogWrite {
        if (start != null && commitHint < start.index()) {
            throw new IllegalArgumentException(key + " cannot reset its log to start after index " + start.index()
                    + ", which is not committed; the commit index is " + commitHint);
        }
    }

    /** Creates a write that does not reset the log: {@code start} is null. */
    public LogWrite(
            ReplicaKey key,
            long groupUid,
            long writeId,
            @Nullable HardState hardState,
            long commitHint,
            List<EntryBlock> blocks,
            long compactTo) {
        this(key, groupUid, writeId, hardState, commitHint, blocks, compactTo, null);
    }
}
