package io.flotilla.rocksdb;

import io.flotilla.statemachine.StopSignal;
import java.io.IOException;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

/**
 * Writes a snapshot's rows as a new copy in a {@link SharedDatabase}. Used by one thread.
 *
 * <p><b>Why it is safe.</b> The first write lists the new copy as dead. The last write takes it off that list, names it
 * in the replica's entry, and lists the old copy as dead. A crash keeps a prefix of the writes. So it leaves the old
 * state or the new one, and the next start deletes the other.
 */
final class RowInstall implements AutoCloseable {
    private static final int BYTES_PER_WRITE = 256 << 10;
    private static final int ROW_OVERHEAD_BYTES = 16;

    private final SharedDatabase database;
    private final StopSignal stop;
    private final long copy;
    private final KeySpace keys;
    private final WriteBatch batch = new WriteBatch();
    private long bytes;
    private boolean hasWritten;
    private boolean switched;

    RowInstall(SharedDatabase database, StopSignal stop) {
        this.database = database;
        this.stop = stop;
        this.copy = database.newCopy();
        this.keys = KeySpace.ofCopy(copy);
    }

    void add(byte[] key, byte[] value) throws IOException {
        try {
            batch.put(keys.stored(key), value);
            bytes += (long) ROW_OVERHEAD_BYTES + key.length + value.length;
            if (bytes >= BYTES_PER_WRITE) {
                writePart();
            }
        } catch (RocksDBException e) {
            throw database.onFailure(e);
        }
    }

    private void writePart() throws IOException, RocksDBException {
        database.disk().requireRoomForCopy(database.directory);
        if (!hasWritten) {
            Catalog.addDead(batch, copy);
        }
        database.write(batch, stop);
        hasWritten = true;
        batch.clear();
        bytes = 0;
    }

    /** Replaces the old copy. The caller then syncs, and has the old copy deleted. */
    Catalog.Entry finish(byte[] catalogKey, long oldCopy, LastApplied progress) throws RocksDBException {
        Catalog.Entry entry = new Catalog.Entry(copy, progress);
        if (hasWritten) {
            batch.delete(Catalog.deadKeyOf(copy));
        }
        entry.addTo(batch, catalogKey);
        Catalog.addDead(batch, oldCopy);
        database.write(batch, stop);
        switched = true;
        return entry;
    }

    @Override
    public void close() {
        batch.close();
        if (hasWritten && !switched) {
            database.dead.add(copy);
        }
    }
}
