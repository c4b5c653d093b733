package io.flotilla.example.kv.store;

import io.flotilla.statemachine.TimedStateMachine;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds the keys of one group that have expired, through its index of {@link ExpiryKey}s. Used by one thread at a time.
 */
final class Deadlines {
    /** The most keys that one timer deletes. All replicas must use the same number. */
    private static final int KEYS_PER_TIMER = 1000;

    private final KvStore store;
    private final long groupId;

    /**
     * No index entry sorts before this key; null only if the index is empty. It is not raised when an entry is removed,
     * so a timer may find nothing due. Replicas can hold different bounds, and still delete the same keys.
     */
    private byte @Nullable [] lowerBound = ExpiryKey.lowerBound(0);

    Deadlines(KvStore store, long groupId) {
        this.store = store;
        this.groupId = groupId;
    }

    /** Finds the first deadline of a state that was opened or installed. */
    void load() throws KvStoreException {
        lowerBound = ExpiryKey.lowerBound(0);
        var unused = pollExpired(0);
    }

    boolean isEmpty() {
        return lowerBound == null;
    }

    long nextMs() {
        return lowerBound == null ? TimedStateMachine.NO_DEADLINE : ExpiryKey.deadlineOf(lowerBound);
    }

    void onAdded(byte[] indexKey) {
        if (lowerBound == null || Arrays.compareUnsigned(indexKey, lowerBound) < 0) {
            lowerBound = indexKey;
        }
    }

    /**
     * Returns the first index entries whose deadline is before {@code nowMs}. The caller must delete them. A deadline
     * equal to {@code nowMs} is not due, because timestamps are rounded down.
     */
    List<byte[]> pollExpired(long nowMs) throws KvStoreException {
        List<byte[]> expired = new ArrayList<>();
        byte[] from = lowerBound;
        if (from != null) {
            lowerBound = null;
            try (KvView view = store.liveView(groupId, nowMs)) {
                view.visit(from, item -> {
                    if (!ExpiryKey.isIndexKey(item.key())) {
                        return false;
                    }
                    if (expired.size() == KEYS_PER_TIMER || ExpiryKey.deadlineOf(item.key()) >= nowMs) {
                        lowerBound = item.key();
                        return false;
                    }
                    return expired.add(item.key());
                });
            }
        }
        return expired;
    }
}
