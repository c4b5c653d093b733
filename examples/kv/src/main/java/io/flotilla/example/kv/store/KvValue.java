package io.flotilla.example.kv.store;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A value and its revision.
 *
 * @param value null if the key is absent; must not be modified
 * @param revision log index of the last write, plus the group's {@linkplain RaiseRevisions offset};
 *     0 if the key is absent
 * @param expiresMs when the key expires, or 0 for never. The store counts in group time. Query results and backups
 *     count from the time of the read, so there it is the remaining time
 */
@SuppressWarnings("ArrayRecordComponent") // equality by content is defined below
public record KvValue(byte @Nullable [] value, long revision, long expiresMs) {
    public static final KvValue ABSENT = new KvValue(null, 0);

    /** Creates a value without a TTL. */
    public KvValue(byte @Nullable [] value, long revision) {
        this(value, revision, 0);
    }

    /** The size of the value; 0 if the key is absent. */
    public int valueBytes() {
        return value == null ? 0 : value.length;
    }

    public boolean hasTtl() {
        return expiresMs != 0;
    }

    /**
     * Converts the expiry to the time remaining at {@code nowMs}. A key that is overdue but not deleted yet has 1 ms
     * left.
     */
    KvValue relativeTo(long nowMs) {
        return hasTtl() ? new KvValue(value, revision, Math.max(1, expiresMs - nowMs)) : this;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof KvValue v
                && v.revision == revision
                && v.expiresMs == expiresMs
                && Arrays.equals(v.value, value);
    }

    @Override
    public int hashCode() {
        return Long.hashCode(revision) * 31 + Arrays.hashCode(value);
    }

    @Override
    public String toString() {
        return value == null ? "KvValue[absent]" : "KvValue[" + value.length + " bytes, revision " + revision + "]";
    }
}
