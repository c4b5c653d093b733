package io.flotilla;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Describes a durable snapshot. Two instances are equal if they describe the same snapshot; {@code linearizable} is not
 * compared.
 *
 * @param groupId the group
 * @param index the last log entry that the snapshot includes
 * @param term the term of that entry
 * @param bytes the length of the file
 * @param linearizable true if a quorum confirmed that the snapshot has every write acknowledged before the call, as for
 *     {@link Groups#exportSnapshot}; false if it has what the local replica had applied
 */
public record SnapshotInfo(long groupId, long index, long term, long bytes, boolean linearizable) {
    /** Describes a snapshot that no quorum has confirmed. */
    public SnapshotInfo(long groupId, long index, long term, long bytes) {
        this(groupId, index, term, bytes, false);
    }

    @Override
    public final boolean equals(@Nullable Object other) {
        return other instanceof SnapshotInfo that
                && groupId == that.groupId
                && index == that.index
                && term == that.term
                && bytes == that.bytes;
    }

    @Override
    public final int hashCode() {
        return Objects.hash(groupId, index, term, bytes);
    }
}
