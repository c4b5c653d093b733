package io.flotilla.engine.identity;

import io.flotilla.codec.RecordCodec;
import io.flotilla.codec.StoredRecord.OpeningRecord;
import io.flotilla.model.StorePoint;
import io.flotilla.spi.WriteBatch;
import io.flotilla.spi.WriteBatch.RecordWrite;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Records each opening of this host's store and its commit count. Every position that a peer has seen is in this
 * history, unless the store was rolled back or a copy ran elsewhere. Commits are counted here rather than by the store,
 * because the count must survive restarts and only metadata records are kept by every store. Thread safe.
 */
public final class StoreHistory {
    /** Openings that are remembered; what is said of older ones is believed. */
    static final int MAX_OPENINGS = 4_096;

    private static final String PREFIX = "opening/";

    /** By number; never changed. */
    private final TreeMap<Long, StorePoint> earlier = new TreeMap<>();

    /** The beginning of the present one. */
    private final StorePoint beginning;

    /** The newest point that is on record; not known before the opening is. */
    private volatile StorePoint now = StorePoint.NONE;

    /**
     * Of an opening that begins now.
     *
     * @param store incarnation of the store
     */
    public StoreHistory(SortedMap<String, byte[]> records, long store, long openingId) {
        for (Map.Entry<String, byte[]> entry : records.entrySet()) {
            if (entry.getKey().startsWith(PREFIX)) {
                StorePoint point = HostIdentity.decode(entry.getKey(), entry.getValue(), OpeningRecord.class)
                        .point();
                earlier.put(point.opening(), point);
            }
        }
        StorePoint last =
                earlier.isEmpty() ? StorePoint.NONE : earlier.lastEntry().getValue();
        beginning = new StorePoint(store, last.opening() + 1, openingId, last.commits() + 1);
    }

    /** The present opening as it is once its first commit is durable. */
    public StorePoint beginning() {
        return beginning;
    }

    /** What puts the present opening on record, and forgets those that are too many. */
    public WriteBatch firstCommit() {
        WriteBatch batch = new WriteBatch();
        batch.records().add(record(beginning));
        for (long old :
                earlier.headMap(beginning.opening() - MAX_OPENINGS, true).keySet()) {
            batch.records().add(new RecordWrite(PREFIX + old, null));
        }
        return batch;
    }

    /** What notes that the present opening has come to {@code point}. */
    public static RecordWrite record(StorePoint point) {
        return new RecordWrite(PREFIX + point.opening(), RecordCodec.encode(new OpeningRecord(point)));
    }

    /** A point of the present opening is on record. */
    public synchronized void onRecorded(StorePoint point) {
        if (point.commits() > now.commits()) {
            now = point;
        }
    }

    /** The newest point that is on record; not known while the present opening is not. */
    public StorePoint now() {
        return now;
    }

    /** False if this store was never at {@code seen}, though somebody has seen it there. What is said of another store says nothing of this one. */
    public boolean contains(StorePoint seen) {
        if (!seen.isKnown() || seen.store() != beginning.store()) {
            return true;
        }
        StorePoint known = seen.opening() == beginning.opening() ? now : earlier.get(seen.opening());
        if (known == null) {
            return !earlier.isEmpty() && seen.opening() < earlier.firstKey();
        }
        return known.isSameOpening(seen) && seen.commits() <= known.commits();
    }
}
