package io.flotilla.rocksdb;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the newest value of one key on the heap. It changes the cost of a get, and never the result. Thread safe.
 *
 * <p>Versions are those of {@link EmptyStarts}. The one open batch records each write here before any other view can
 * see it. So a view that finds a value of its own version or an earlier one includes that write, and no later one. A
 * view that is older than the value reads the database.
 */
final class HotKey {
    /** The value of the key in every view from this version on; null if it is absent. */
    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    record Value(byte @Nullable [] bytes, long version) {
        byte @Nullable [] copy() {
            return bytes == null ? null : bytes.clone();
        }
    }

    private volatile byte @Nullable [] key;
    private volatile @Nullable Value newest;

    /** Chooses the key, and gives its stored value. Call it before the first batch. */
    void start(byte[] chosen, byte @Nullable [] stored) {
        newest = new Value(stored, 0);
        key = chosen.clone();
    }

    /** Returns null unless this is the key, and its value is known for a view of this version. */
    @Nullable
    Value find(byte[] wanted, long version) {
        Value value = Arrays.equals(wanted, key) ? newest : null;
        return value != null && value.version <= version ? value : null;
    }

    /** @param value null for a deletion */
    void afterWrite(byte[] written, byte @Nullable [] value, long version) {
        if (Arrays.equals(written, key)) {
            newest = new Value(value == null ? null : value.clone(), version);
        }
    }

    /** Call it when a batch is abandoned, before another gets its version. */
    void forget() {
        newest = null;
    }
}
