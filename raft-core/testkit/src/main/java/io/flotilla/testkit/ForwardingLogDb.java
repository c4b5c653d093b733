package io.flotilla.testkit;

import io.flotilla.model.EntryBlock;
import io.flotilla.model.ReplicaKey;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.LogSize;
import io.flotilla.spi.RecoveredLog;
import io.flotilla.spi.StoreCapacity;
import io.flotilla.spi.StoreInfo;
import io.flotilla.spi.StoredReplica;
import io.flotilla.spi.WriteBatch;
import java.util.List;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * Passes every call to another log store. A subclass overrides the calls that it delays, observes or breaks.
 *
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know the standard tag @hidden
public abstract class ForwardingLogDb implements LogDb {
    private final LogDb store;

    protected ForwardingLogDb(LogDb store) {
        this.store = store;
    }

    @Override
    public void save(WriteBatch batch) throws LogDbException {
        store.save(batch);
    }

    @Override
    public List<EntryBlock> read(ReplicaKey key, long low, long high, int maxBytes) throws LogDbException {
        return store.read(key, low, high, maxBytes);
    }

    @Override
    public String layout() {
        return store.layout();
    }

    @Override
    public List<RecoveredLog> recovered() {
        return store.recovered();
    }

    @Override
    public SortedMap<String, byte[]> records() {
        return store.records();
    }

    @Override
    public void releaseRecovered() {
        store.releaseRecovered();
    }

    @Override
    public @Nullable StoredReplica recover(ReplicaKey key, List<String> recordKeys) throws LogDbException {
        return store.recover(key, recordKeys);
    }

    @Override
    public StoreInfo info() {
        return store.info();
    }

    @Override
    public @Nullable LogSize sizeOf(ReplicaKey key, long lastIndex) {
        return store.sizeOf(key, lastIndex);
    }

    @Override
    public StoreCapacity capacity() {
        return store.capacity();
    }

    @Override
    public void close() throws LogDbException {
        store.close();
    }
}
