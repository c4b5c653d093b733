package io.flotilla.engine.identity;

import io.flotilla.codec.RecordCodec;
import io.flotilla.codec.StoredRecord.OpeningRecord;
import io.flotilla.model.internal.StorePoint;
import io.flotilla.spi.WriteBatch;
import io.flotilla.spi.WriteBatch.RecordWrite;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Records each opening (run) of this host's store and its commit count. Every position that a peer has seen is in this
 * history, unless the store was rolled back or a copy ran elsewhere. Commits are counted here rather than by the store,
 * because the count must survive restarts and metadata records are the only place for it that every store
 * implementation offers. Thread safe.
 */
public final class StoreHistory {
    /** The number of openings (runs of the store) to keep. Positions in older openings are trusted. */
    static final int MAX_OPENINGS = 4_096;

    private static final String PREFIX = "opening/";

    /** The last position of each earlier opening, by opening number. */
    private final TreeMap<Long, StorePoint> earlier = new TreeMap<>();

    /** The first position of the current opening. */
    private final StorePoint beginning;

    /** The newest persisted position; unknown until the opening is persisted. */
    private volatile StorePoint position = StorePoint.NONE;

    /**
     * Begins a new opening (run) of the log store.
     *
     * @param store the store incarnation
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

    /** The position of the current opening after its first commit. */
    public StorePoint firstPosition() {
        return beginning;
    }

    /** The batch that persists the current opening, and deletes the oldest ones. */
    public WriteBatch firstCommit() {
        WriteBatch batch = new WriteBatch();
        batch.records().add(positionWrite(beginning));
        for (long old :
                earlier.headMap(beginning.opening() - MAX_OPENINGS, true).keySet()) {
            batch.records().add(new RecordWrite(PREFIX + old, null));
        }
        return batch;
    }

    /** The write that persists a position of the current opening. */
    public static RecordWrite positionWrite(StorePoint point) {
        return new RecordWrite(PREFIX + point.opening(), RecordCodec.encode(new OpeningRecord(point)));
    }

    /** Called when a position of the current opening is persisted. */
    public synchronized void onRecorded(StorePoint point) {
        if (point.commits() > position.commits()) {
            position = point;
        }
    }

    /** The newest persisted position; unknown until the opening is persisted. */
    public StorePoint position() {
        return position;
    }

    /**
     * Whether a position that a peer reports is in this store's history. Also true if that cannot be checked: the
     * position is unknown, belongs to another store, or predates the oldest retained opening.
     */
    public boolean contains(StorePoint seen) {
        if (!seen.isKnown() || seen.store() != beginning.store()) {
            return true;
        }
        StorePoint known = seen.opening() == beginning.opening() ? position : earlier.get(seen.opening());
        if (known == null) {
            return !earlier.isEmpty() && seen.opening() < earlier.firstKey();
        }
        return known.isSameOpening(seen) && seen.commits() <= known.commits();
    }
}
